namespace Barnabas.Metadata.Controller;

/// <summary>Responses waiting for their records to be committed, in offset order. Accessed only on the controller thread.</summary>
internal sealed class DeferredResponses
{
    private readonly Queue<(long Offset, Action<Exception?> Complete)> _waiting = new();

    internal void Add(long offset, Action<Exception?> complete) => _waiting.Enqueue((offset, complete));

    /// <summary>Completes the responses up to and including the committed offset.</summary>
    internal void CompleteUpTo(long offset)
    {
        while (_waiting.TryPeek(out var next) && next.Offset <= offset)
        {
            _waiting.Dequeue();
            next.Complete(null);
        }
    }

    internal void FailAll(Exception exception)
    {
        while (_waiting.TryDequeue(out var next))
            next.Complete(exception);
    }
}
