using System.Text;
using Barnabas.Client.Producer;
using Barnabas.Connect.Jdbc.Sink;
using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Cdc.Tests;

/// <summary>If no table suits a backlog, the JDBC sink names the table and the topic, and advises only the procedure that ends the backlog.</summary>
public sealed class BacklogAdviceTests(Servers servers)
{
    private const string Key = """{"schema":{"type":"struct","name":"t.Key","fields":[{"field":"id","type":"int32"}]},"payload":{"id":1}}""";
    private const string Number =
        """{"schema":{"type":"struct","name":"t.Value","fields":[{"field":"id","type":"int32"},{"field":"v","type":"int64"}]},"payload":{"id":1,"v":7}}""";
    private const string Skip = @"--group \S+ --topic t --reset-offsets.*drop orders.*rebuild\.tables";

    [Theory]
    [InlineData(2, "t", "several partitions")]
    [InlineData(1, "t,u", "the topic u has the same destination")]
    public async Task A_record_that_may_have_the_former_type_gets_no_SQL_that_discards_values(int partitions, string topics, string obstacle)
    {
        var status = await FindStatusAsync("id int primary key, v timestamp", Key, Number, partitions, topics);

        Assert.Matches($"(?s)column v of orders.*{obstacle}.*{Skip}", status);
        Assert.DoesNotContain("ALTER TABLE", status, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(Number)]
    [InlineData(null)]
    public async Task A_change_event_without_a_key_fails_with_its_table_and_the_procedure(string? value)
    {
        var status = await FindStatusAsync("id int primary key, v bigint", key: null, value);

        Assert.Matches($"(?s)topic='t'.* for the table orders .*had no key.*{Skip}", status);
        Assert.DoesNotContain("record_value", status, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("id int, v bigint, primary key (id, v)", $"42P10.*{Skip}")]
    [InlineData("id int primary key, v bigint, w text default current_setting('missing.setting')", "42704")]
    public async Task A_wait_names_its_table_and_topic(string columns, string reason) =>
        Assert.Matches($@"(?s)Writing to the table orders \(topic t\) failed: {reason}", await FindStatusAsync(columns, Key, Number));

    private async Task<string> FindStatusAsync(string columns, string? key, string? value, int partitions = 1, string topics = "t")
    {
        var copy = await servers.CreateAsync("postgres", $"create table orders ({columns})");
        await using var sink = await ConnectorHarness.StartAsync(() => new JdbcSinkConnector());
        foreach (var topic in topics.Split(','))
            await sink.CreateTopicAsync(topic, partitions);
        await sink.ProduceAsync([new ProducerRecord<byte[]?, byte[]?>("t", Encode(key), Encode(value))]);
        var settings = new Dictionary<string, string>
        {
            ["connection.url"] = $"jdbc:postgresql://localhost:{copy.Server.Port}/{copy.Name}",
            ["connection.user"] = copy.Name,
            ["connection.password"] = DatabaseServer.Password,
            ["topics"] = topics,
        };
        await sink.ConfigureAsync(
            Guide
                .Example("sink", settings)
                .Where(setting => setting.Key != "connector.class" && !setting.Key.StartsWith("transforms", StringComparison.Ordinal))
                .ToDictionary()
        );
        string? status = null;
        await sink.WaitUntilAsync("the status has a problem", () =>
            (status = sink.Status?.Tasks.GetValueOrDefault(0) is { } task ? task.Waiting?.Reason ?? task.Trace : null) is not null
        );
        return status!;

        static byte[]? Encode(string? text) => text is null ? null : Encoding.UTF8.GetBytes(text);
    }
}
