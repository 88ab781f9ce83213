using Barnabas.Connect.MongoDb.Connections;
using Barnabas.Connect.MongoDb.Source;
using Barnabas.Tests.Support;
using Microsoft.Extensions.Logging.Abstractions;
using static Barnabas.Connect.MongoDb.Tests.Scenario;

namespace Barnabas.Connect.MongoDb.Tests;

public sealed class ConnectionTests(MongoServer server)
{
    [Theory]
    [InlineData("", "majority")]
    [InlineData("?wtimeoutMS=100", "majority")]
    [InlineData("?w=1", "1")]
    [InlineData("?w=0", "1")]
    public async Task Writes_wait_for_a_majority_unless_the_URI_sets_w(string options, string expected)
    {
        var config = new SourceConfig(server.SourceConfig(await server.NewDatabaseAsync(), $"connection.uri=mongodb://127.0.0.1:{server.Port}/{options}"));
        using var connection = new MongoConnection(config.Connection, TimeProvider.System, NullLogger.Instance);
        Assert.Equal(expected, connection.GetCollection(new("d", "t")).Settings.WriteConcern.W.ToString());
    }

    [Fact]
    public async Task A_server_selection_timeout_after_a_rejected_password_names_the_authentication_error()
    {
        var database = await server.NewDatabaseAsync();
        var uri = $"connection.uri=mongodb://app:wrong-password@127.0.0.1:{server.Port}/?serverSelectionTimeoutMS=60000";
        using var connection = new MongoConnection(new SourceConfig(server.SourceConfig(database, uri)).Connection, TimeProvider.System, NullLogger.Instance);
        var rejected = await Assert.ThrowsAsync<MongoAuthenticationException>(() => connection.Client.ListDatabaseNamesAsync());
        Assert.Equal(connection.Outage("read from", rejected).Message, connection.Outage("read from", new TimeoutException()).Message);
    }

    [Fact]
    public async Task Connection_failures_are_shown_in_the_status_until_the_configuration_is_corrected()
    {
        var database = await server.NewDatabaseAsync();
        const string Options = "/?directConnection=true&serverSelectionTimeoutMS=1000&authMechanism=DEFAULT";
        var (login, trust) = ($"connection.uri=mongodb://app:{MongoServer.Password}@", $"|connection.ssl.truststore={server.PathOf("ca.pem")}");
        (string Settings, string Reason)[] failures =
        [
            ($"connection.uri=mongodb://app:wrong-password@127.0.0.1:{server.Port}{Options}", "authentication failed"),
            ($"{login}localhost:{server.Port}{Options}&tls=true&tlsCAFile={server.PathOf("other-ca.pem")}", "certificate"),
            ($"{login}127.0.0.1:{server.Port}{Options}&tls=true{trust}", "does not match the host name"),
        ];
        await using var connect = await server.StartSinkAsync(database, DeadLetters, $"{login}127.0.0.1:{FreePorts.Next()}{Options}");
        await connect.ProduceAsync("t", "{_id: 1}");
        await connect.WaitForOutageAsync("Connection refused");
        foreach (var (settings, reason) in failures)
        {
            await connect.ConfigureAsync(server.SinkConfig(database, DeadLetters, settings));
            await connect.WaitForOutageAsync(reason);
        }

        await connect.ConfigureAsync(server.SinkConfig(database, DeadLetters, $"{login}127.0.0.1:{server.Port}{Options}&tls=true&tlsInsecure=true{trust}"));
        await connect.WaitForCountAsync(database, 1);
        Assert.DoesNotContain(MongoServer.Password, connect.Log);
        Assert.DoesNotContain("wrong-password", connect.Log);
    }
}
