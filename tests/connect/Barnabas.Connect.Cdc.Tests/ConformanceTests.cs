using Barnabas.Connect.Testing;

namespace Barnabas.Connect.Cdc.Tests;

public sealed class ConformanceTests(Servers servers)
{
    [Fact]
    public async Task The_PostgreSQL_connector_conforms()
    {
        var database = await servers.CreateAsync("postgres", "create table t (id serial primary key, name text);");
        await ConnectorConformance.CheckSourceAsync(
            () => new CdcConnector(database.Server.Kind),
            new()
            {
                Config = database.Config(),
                Topic = $"{database.Name}.public.t",
                Write = ids => database.QueryAsync($"insert into t (name) values {string.Join(',', ids.Select(id => $"('{id}')"))}"),
                UnresponsiveConfig = endpoint => new Dictionary<string, string> { ["database.hostname"] = "127.0.0.1", ["database.port"] = $"{endpoint.Port}" },
                ChecksOutage = true,
                Reshape = () => database.QueryAsync("alter table t add firmware text"),
                Seeds = TestSeeds.Range(1),
            }
        );
    }
}
