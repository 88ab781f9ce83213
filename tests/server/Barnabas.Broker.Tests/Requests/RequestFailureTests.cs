using Barnabas.Broker.Apis;
using Barnabas.Protocol;
using Barnabas.Protocol.Messages;
using Barnabas.Protocol.Threading;
using Barnabas.Tests.Support.Requests;
using Barnabas.Transport.Server;
using Barnabas.Transport.Sockets;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Tests.Requests;

public sealed class RequestFailureTests
{
    [Theory]
    [InlineData("request.decode")]
    [InlineData("request.serialize")]
    public async Task A_failed_allocation_closes_the_connection_and_releases_its_memory_even_if_logging_fails(string step)
    {
        await using var node = await SmallHeapNode.StartAsync(96 * 1024 * 1024);
        var handler = new FailingHandler(node.CreateDispatcher(new SaslAuthenticateApi()), step);
        var options = new ServerOptions
        {
            MaxRequestBytes = 1_000_000,
            MaxIdle = TimeSpan.Zero,
            RequestMemory = new(1_000_000),
        };
        var quotas = new ConnectionQuotas(new());
        await using var listener = await Listener.BindAsync(
            "FAILING",
            "127.0.0.1",
            0,
            new SocketTransport(),
            handler,
            options,
            quotas,
            TimeProvider.System,
            new FailingLogger()
        );
        listener.Start();
        using var client = new WireClient(listener.LocalEndPoint.Port);
        var request = new SaslAuthenticateRequest
        {
            UnknownTaggedFields = [.. Enumerable.Range(0, 1000).Select(tag => new RawTaggedField(tag, new byte[100]))],
        };

        await client.SendAsync(WireClient.Encode(request, 2));

        Assert.Null(await client.ReceiveFrameAsync());
        await Wait.UntilAsync(() => (listener.ConnectionCount, node.Memory.ReservedBytes, options.RequestMemory.ReservedBytes) == (0, 0, 0));
    }

    private sealed class FailingHandler(IFrameHandler inner, string step) : IFrameHandler
    {
        public bool IsPipelined(ServerConnection connection, Frame frame) => false;

        public ValueTask<IOutgoingFrame?> HandleAsync(ServerConnection connection, Frame frame)
        {
            using var injection = FailurePoint.InjectOnThisThread(reached =>
            {
                if (reached == step)
                    throw new InsufficientMemoryException();
            });
            return inner.HandleAsync(connection, frame);
        }

        public void OnClosed(ServerConnection connection) => inner.OnClosed(connection);
    }

    private sealed class FailingLogger : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

        public void Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            throw new InsufficientMemoryException();
    }
}
