using Barnabas.Protocol.Threading;

namespace Barnabas.Streams.Running;

/// <summary>The lifecycle state of an instance. Handlers run under its lock, so other threads wait for them before a transition. Thread-safe.</summary>
/// <param name="raise">Calls the handlers with the old and new state.</param>
internal sealed class InstanceState(Action<KafkaStreamsState, KafkaStreamsState> raise)
{
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile KafkaStreamsState _raised;
    private volatile KafkaStreamsState _final;
    private volatile Task _handlersReturned = Task.CompletedTask;

    /// <summary>The current state. The final state takes effect before its event if a handler delays that event.</summary>
    public KafkaStreamsState Current => _stopped.Task.IsCompleted ? _final : _raised;

    /// <summary>Held during a transition. Hold it to decide on a transition and make it atomically.</summary>
    public Lock Gate { get; } = new();

    /// <summary>Completes when the instance has stopped, even if a handler is blocked.</summary>
    public Task Stopped => _stopped.Task.Joined();

    /// <summary>Completes when the handlers that are now running have returned.</summary>
    public Task HandlersReturned => _handlersReturned.Joined();

    /// <summary>Records that the instance has stopped. The caller then raises the event with <see cref="TryChange"/>.</summary>
    public void SetStopped(KafkaStreamsState final)
    {
        _final = final;
        _stopped.SetResult();
    }

    /// <summary>Changes the state and calls the handlers. Returns false if the previous state is not in <paramref name="from"/>.</summary>
    public bool TryChange(KafkaStreamsState state, params KafkaStreamsState[] from)
    {
        lock (Gate)
        {
            var before = _raised;
            if (!from.Contains(before))
                return false;
            _raised = state;
            // A handler that stops the instance causes a nested transition.
            var outermost = _handlersReturned.IsCompleted ? new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously) : null;
            if (outermost is not null)
                _handlersReturned = outermost.Task;
            try
            {
                raise(before, state);
            }
            finally
            {
                outermost?.SetResult();
            }
            return true;
        }
    }
}
