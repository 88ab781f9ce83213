using Barnabas.Protocol;

namespace Barnabas.Coordination.Runtime;

/// <summary>
/// The pending response to a delayed request. Only the first completion takes effect. Continuations run asynchronously, so caller code never runs on the
/// shard's thread.
/// </summary>
/// <typeparam name="T">The response type.</typeparam>
public sealed class ParkedReply<T>
{
    private readonly TaskCompletionSource<T> _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private CancellationTokenRegistration _cancellation;

    /// <summary>A task that completes with the response.</summary>
    public Task<T> Task => _source.Task;

    /// <summary>Whether the reply has been completed.</summary>
    public bool IsCompleted => _source.Task.IsCompleted;

    /// <summary>Completes the reply with a response.</summary>
    /// <returns>False if the reply was already completed.</returns>
    public bool TryComplete(T response)
    {
        var isFirst = _source.TrySetResult(response);
        _cancellation.Unregister();
        return isFirst;
    }

    /// <summary>Completes the reply with an exception.</summary>
    /// <returns>False if the reply was already completed.</returns>
    public bool TryFail(Exception exception)
    {
        // This allocates. If it fails, the token must still complete the reply.
        var isFirst = _source.TrySetException(exception);
        _cancellation.Unregister();
        return isFirst;
    }

    /// <summary>Fails the reply with NOT_COORDINATOR when the token is cancelled. Call it before the reply is passed to a shard.</summary>
    internal ParkedReply<T> FailWhen(CancellationToken unloaded)
    {
        _cancellation = unloaded.UnsafeRegister(
            static source => ((TaskCompletionSource<T>)source!).TrySetException(new KafkaException(ErrorCode.NotCoordinator)),
            _source
        );
        return this;
    }
}
