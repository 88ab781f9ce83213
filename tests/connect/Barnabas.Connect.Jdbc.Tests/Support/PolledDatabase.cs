using System.Data.Common;
using Barnabas.Connect.Jdbc.Dialects;
using Barnabas.Connect.Tests.Support;

namespace Barnabas.Connect.Jdbc.Tests.Support;

/// <summary>A PostgreSQL or MySQL database with an owner that writes, and a source's user that has only SELECT.</summary>
internal sealed record PolledDatabase(Dictionary<string, string> Owner, string Reader)
{
    public static async Task<PolledDatabase> CreateAsync(PostgreSql server, string statements)
    {
        var (url, database) = await server.CreateDatabaseAsync();
        var reader = "poller_" + url.Split('/')[^1];
        await PostgreSql.ExecuteAsync(database, $"{statements}; create role {reader} login; grant select on all tables in schema public to {reader}");
        return new(new() { ["connection.url"] = url, ["connection.user"] = "postgres" }, reader);
    }

    public static async Task<PolledDatabase> CreateAsync(MySqlServer server, string statements)
    {
        var database = await server.CreateDatabaseAsync(statements);
        var reader = "poller_" + database.Name;
        await database.QueryAsync($"create user {reader} identified by '{TestDatabase.Password}'; grant select on {database.Name}.* to {reader}");
        return new(database.Config(), reader);
    }

    /// <summary>The configuration of a source that polls the table <c>t</c> by <c>id</c> and <c>at</c>.</summary>
    public Dictionary<string, string> Config(string mode, params string[] settings)
    {
        var config = new Dictionary<string, string>(Owner) { ["connection.user"] = Reader, ["mode"] = mode };
        string[] defaults = ["topic.prefix=p", "poll.interval.ms=10", "tables=t", "incrementing.column.name=id", "timestamp.column.name=at"];
        foreach (var setting in defaults.Concat(settings).Select(setting => setting.Split('=', 2)))
            config[setting[0]] = setting[1];
        return config;
    }

    /// <summary>Opens a session of the owner, and runs statements in it.</summary>
    public async Task<Session> OpenAsync(string statements = "select 1")
    {
        var session = new Session(await DialectCatalog.Create(ConnectionKeys.Define().Parse(Owner)).OpenAsync(TestContext.Current.CancellationToken));
        await session.RunAsync(statements);
        return session;
    }

    public async Task RunAsync(string statements) => await (await OpenAsync(statements)).DisposeAsync();

    internal sealed class Session(DbConnection connection) : IAsyncDisposable
    {
        public async Task<object?> RunAsync(string statements)
        {
            await using var command = connection.CreateCommand();
            command.CommandText = statements;
            return await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
        }

        public ValueTask DisposeAsync() => connection.DisposeAsync();
    }
}
