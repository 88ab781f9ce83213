using System.Collections.Concurrent;
using Barnabas.Connect.Plugins;
using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.Herding.Requests;

/// <summary>Limits the duration of requests and the number of threads that their plugin calls may block. Thread-safe.</summary>
internal sealed class RequestScope(TimeProvider time, CancellationToken stopping)
{
    private const int MaxCallsPerPlugin = 128;
    private static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(90);

    private readonly ConcurrentDictionary<string, int> _pluginCalls = new();

    /// <summary>Runs a request. Returns at the timeout even if the request ignores its cancellation token.</summary>
    /// <exception cref="TimeoutException">The request took too long.</exception>
    /// <exception cref="RestException">The worker is stopping (503).</exception>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(RequestTimeout, time);
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, stopping, cancellationToken);
        try
        {
            linked.Token.ThrowIfCancellationRequested();
            return await request(linked.Token).Joined().WaitAsync(linked.Token);
        }
        catch (OperationCanceledException) when (linked.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
        {
            throw stopping.IsCancellationRequested ? new RestException(503, "The worker is stopping.") : new TimeoutException("Request timed out");
        }
    }

    /// <inheritdoc cref="RunAsync{T}"/>
    public Task RunAsync(Func<CancellationToken, Task> request, CancellationToken cancellationToken) =>
        RunAsync(
            async token =>
            {
                await request(token);
                return true;
            },
            cancellationToken
        );

    /// <summary>
    /// Runs a call on a plugin thread. Each connector plugin has a limit on concurrent calls. A call counts toward that limit until it returns, even if the
    /// request that made it has ended.
    /// </summary>
    /// <exception cref="RestException">Too many calls to that plugin are in progress (503).</exception>
    public async Task<T> CallPluginAsync<T>(ConnectorPlugin? plugin, Func<T> call)
    {
        var name = plugin?.ClassName ?? "a plugin";
        try
        {
            if (_pluginCalls.AddOrUpdate(name, 1, (_, count) => count + 1) > MaxCallsPerPlugin)
                throw new RestException(503, $"{MaxCallsPerPlugin} validations and offset changes are already waiting for {name}. Retry later.");
            return await PluginThreads.CallAsync(call);
        }
        finally
        {
            _pluginCalls.AddOrUpdate(name, 0, (_, count) => count - 1);
        }
    }
}
