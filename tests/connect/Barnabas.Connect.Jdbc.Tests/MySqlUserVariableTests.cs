using Barnabas.Connect.Errors;
using Barnabas.Connect.Jdbc.Dialects;

namespace Barnabas.Connect.Jdbc.Tests;

public sealed class MySqlUserVariableTests(MySqlServer server)
{
    private const string Table = "create table t (id int primary key, f float, d float(9,2)); insert into t values (1, 0, 0), (2, 1.2345678, 12345.67)";

    [Theory]
    [InlineData("bulk", "set @a = 1; select f from t where id>@a")]
    [InlineData("bulk", "SET @from := (select min(id) from t), @b = 'x@y;'; set @c = 2; select f from t where id > @FROM*@c/@c and @b = 'x@y;';")]
    [InlineData("bulk", "set @a = 1; with q as (select f from t where id in (@a+1,@a+2)) select f from q")]
    [InlineData("incrementing", "set @a = 1; select * from (select id, f from t where id > @a) q")]
    public async Task A_query_that_uses_variables_as_parameters_reads_all_digits_of_a_FLOAT(string mode, string query)
    {
        await using var source = await StartAsync(await server.CreateDatabaseAsync(Table), query, $"mode={mode}");
        Assert.Equal(1.2345678f, Assert.Single(await source.ReadAsync(1)).Get("f"));
        Assert.Null(source.Warning);
    }

    [Fact]
    public async Task A_query_with_variables_resumes_after_its_offset()
    {
        var database = await server.CreateDatabaseAsync(Table);
        await using var source = await StartAsync(database, "set @a = 1; select * from (select id, f from t where id > @a) q", "mode=incrementing");
        await source.ReadAsync(1);
        await database.QueryAsync("insert into t values (3, 7.654321, 0)");
        Assert.Equal([1.2345678f, 7.654321f], (await source.ReadAsync(2)).Select(row => (float)row.Get("f")!));
    }

    [Fact]
    public async Task A_variable_keeps_its_value_for_more_than_100_polls()
    {
        var database = await server.CreateDatabaseAsync(Table);
        await using var source = await StartAsync(database, "set @n = coalesce(@n, 0) + 1; select @n, d from t where id = 2", "poll.interval.ms=0");
        Assert.Equal(string.Join(',', Enumerable.Range(1, 102)), await source.ReadColumnAsync("@n", 102));
        Assert.Equal(12345.67f, (await source.ReadAsync(1))[0].Get("d"));
    }

    [Fact]
    public async Task A_query_whose_variables_would_round_a_FLOAT_fails_the_task()
    {
        await using var source = await StartAsync(await server.CreateDatabaseAsync(Table), "select @n := 1, f from t");
        Assert.Contains("CAST(f AS DOUBLE)", (await Assert.ThrowsAsync<ConnectException>(source.PollAsync)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cast_to_DOUBLE_keeps_all_digits_of_a_FLOAT()
    {
        await using var source = await StartAsync(await server.CreateDatabaseAsync(Table), "select @n := 1, CAST(f AS DOUBLE) as f from t where id = 2");
        Assert.Equal((double)1.2345678f, (await source.ReadAsync(1))[0].Get("f"));
        Assert.Null(source.Warning);
    }

    [Fact]
    public async Task Assignments_run_once_even_if_the_SELECT_cannot_be_prepared()
    {
        var database = await server.CreateDatabaseAsync(
            $"""
            {Table}; create table polls (n int);
            delimiter //
            create function poll() returns int begin insert into polls values (1); return 1; end//
            """
        );
        await using var source = await StartAsync(database, "set @a = poll(); select f from t where id > @a");
        await source.ReadAsync(1);
        Assert.Equal(["1"], await database.QueryAsync("select count(*) from polls"));

        await using var invalid = await StartAsync(database, "set @a = poll(); select missing from t where id > @a");
        Assert.Contains("missing", (await Assert.ThrowsAsync<ConnectException>(invalid.PollAsync)).Message, StringComparison.Ordinal);
        Assert.Equal(["2"], await database.QueryAsync("select count(*) from polls"));
    }

    [Theory]
    [InlineData("select f from t where id > @a")]
    [InlineData("set @a = 1; select f from t where id > @b")]
    [InlineData("set @a = @a + 1; select f from t where id > @a")]
    [InlineData("set @a = if(f(1), @a = 2, g(3)); select f from t where id > @a")]
    [InlineData("set @a = 1; select f from t where id > (@a := id)")]
    [InlineData("set @a = 1; select f from t into @a")]
    [InlineData("set @a = 1; select f, @a from t")]
    [InlineData("set @a = 1; select * from (select extract(day from at), t.from, @a from t) q")]
    [InlineData("set @a = 1; select (select f from t where id = @a) from t")]
    [InlineData("set @a = 1; select * from (values (@a)) q")]
    [InlineData("set @`a` = 1; select f from t where id > @`a`")]
    [InlineData("set @a = 1; select f from t where id > 1--@a")]
    [InlineData("set @a = 1; select f from t /*! where id > @a */")]
    [InlineData(@"set @a = 1; select f from t where a = '\' and b = '@a'")]
    [InlineData("set @a = 1; select f from t where id > @a; delete from t")]
    [InlineData("set @a = 1; call p(@a)")]
    public void Split_returns_null_if_preparation_could_change_the_result(string query) => Assert.Null(MySqlUserVariables.Split(query));

    private static Task<TestSource> StartAsync(TestDatabase database, string query, params string[] settings) =>
        TestSource.StartAsync(database, ["tables=", $"query={query}", "incrementing.column.name=id", .. settings]);
}
