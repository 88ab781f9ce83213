using Barnabas.Client;
using Barnabas.Registry;
using Barnabas.Transport.Sockets;

namespace Barnabas.Testing;

/// <summary>
/// An in-process schema registry for tests, which serves Confluent's REST API on a free loopback port:
/// <code>await using var registry = await TestSchemaRegistry.StartAsync();</code>
/// </summary>
public sealed class TestSchemaRegistry : IAsyncDisposable
{
    private readonly RegistryServer _server;
    private TestBroker? _ownBroker;

    private TestSchemaRegistry(RegistryServer server) => _server = server;

    /// <summary>The value for <c>schema.registry.url</c>, such as <c>http://127.0.0.1:12345</c>.</summary>
    public string Url => _server.Addresses[0];

    /// <summary>Starts an empty registry that keeps its schemas in memory.</summary>
    public static async Task<TestSchemaRegistry> StartAsync()
    {
        var broker = await TestBroker.StartAsync(TestBrokerOptions.Default with { InMemory = true });
        try
        {
            var registry = await StartAsync(broker);
            registry._ownBroker = broker;
            return registry;
        }
        catch
        {
            await broker.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts a registry that keeps its schemas in a broker's <c>_schemas</c> topic. Dispose it before the broker.</summary>
    /// <param name="broker">The broker.</param>
    /// <param name="properties">Registry properties that override the defaults, such as <c>schema.compatibility.level</c>.</param>
    /// <exception cref="Barnabas.Configuration.ConfigException">A property is not valid.</exception>
    public static async Task<TestSchemaRegistry> StartAsync(TestBroker broker, IReadOnlyDictionary<string, string>? properties = null)
    {
        ArgumentNullException.ThrowIfNull(broker);
        var settings = properties?.ToDictionary() ?? [];
        settings.TryAdd("listeners", "http://127.0.0.1:0");
        settings.TryAdd("kafkastore.bootstrap.servers", broker.BootstrapServers);
        var sockets = ClientEnvironment.ForProgram();
        var clients = broker.Transport is SocketTransport ? sockets : sockets with { Transport = broker.Transport };
        return new TestSchemaRegistry(await RegistryServer.StartAsync(settings, clients, sockets.Transport, CancellationToken.None));
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _server.DisposeAsync();
        if (_ownBroker is not null)
            await _ownBroker.DisposeAsync();
    }
}
