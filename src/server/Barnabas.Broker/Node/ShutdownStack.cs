using System.Runtime.ExceptionServices;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Node;

/// <summary>The components that a node has started. They stop in reverse order; a component that fails to stop does not keep the others running.</summary>
internal sealed class ShutdownStack : IAsyncDisposable
{
    private readonly Stack<Func<ValueTask>> _stops = new();

    /// <summary>Registers a callback that stops a component.</summary>
    public void Add(Func<ValueTask> stop) => _stops.Push(stop);

    /// <summary>Registers a component to dispose at shutdown.</summary>
    public void Add(IDisposable component) =>
        _stops.Push(() =>
        {
            component.Dispose();
            return ValueTask.CompletedTask;
        });

    /// <summary>Stops all components, and then throws the errors that occurred.</summary>
    public async ValueTask DisposeAsync()
    {
        List<Exception> errors = [];
        await StopAsync(errors.Add);
        if (errors.Count > 0)
            ExceptionDispatchInfo.Throw(errors is [var only] ? only : new AggregateException(errors));
    }

    /// <summary>Stops all components of a node that has failed. Errors are only logged, so that they do not hide the cause of the failure.</summary>
    public ValueTask StopAfterFailureAsync(ILogger logger) => StopAsync(error => NodeLogMessages.StopFailed(logger, error));

    private async ValueTask StopAsync(Action<Exception> onError)
    {
        while (_stops.TryPop(out var stop))
        {
            try
            {
                await stop();
            }
            catch (Exception error)
            {
                onError(error);
            }
        }
    }
}
