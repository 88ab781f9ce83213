using Barnabas.Protocol;
using Barnabas.Protocol.Threading;

namespace Barnabas.Coordination.Runtime;

/// <summary>A response that is deferred until all state changes that precede it are committed.</summary>
internal abstract class DeferredReply
{
    /// <summary>The log end offset that must be committed first.</summary>
    public long Offset { get; set; }

    /// <summary>The commit deadline, in milliseconds.</summary>
    public long DeadlineMs { get; set; }

    public bool IsDone { get; private set; }

    /// <summary>Sends the response, or the error if <paramref name="failure"/> is not null. Later calls are ignored.</summary>
    public void Complete(KafkaException? failure)
    {
        if (IsDone)
            return;

        IsDone = true;
        FailurePoint.Reach("coordinator.reply");
        Send(failure);
    }

    protected abstract void Send(KafkaException? failure);
}

/// <summary>The deferred response to a request.</summary>
internal sealed class DeferredReply<T>(Action<KafkaException?>? onCommitted, T response, ParkedReply<T> reply) : DeferredReply
{
    protected override void Send(KafkaException? failure)
    {
        onCommitted?.Invoke(failure);
        if (failure is null)
            reply.TryComplete(response);
        else
            reply.TryFail(failure);
    }
}

/// <summary>The commit callback of a timer operation, which has no response.</summary>
internal sealed class DeferredEffect(Action<KafkaException?> onCommitted) : DeferredReply
{
    protected override void Send(KafkaException? failure) => onCommitted(failure);
}
