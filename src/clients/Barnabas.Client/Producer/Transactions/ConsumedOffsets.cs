using Barnabas.Client.Admin;
using Barnabas.Client.Consumer.Membership;
using Barnabas.Protocol;

namespace Barnabas.Client.Producer;

/// <summary>Reports the outcomes of a producer's transactions to the <see cref="TransactionInput"/> of their consumers. Thread-safe.</summary>
internal sealed class ConsumedOffsets
{
    private readonly List<(TransactionInput Input, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> Offsets)> _sent = [];
    private long _abort;
    private long _initialization;

    public void OnInitialized()
    {
        lock (_sent)
            _initialization = TransactionInput.NextAbort();
    }

    /// <inheritdoc cref="TransactionInput.RequireNoGap" path="/exception"/>
    public void Add(TransactionInput input, IReadOnlyDictionary<TopicPartition, OffsetAndMetadata> offsets)
    {
        lock (_sent)
        {
            input.RequireNoGap(_abort, _initialization);
            _sent.Add((input, offsets));
        }
    }

    public void OnEnded(bool isCommitted)
    {
        lock (_sent)
        {
            if (!isCommitted)
            {
                _abort = TransactionInput.NextAbort();
            }
            else if (_sent.Count > 0)
            {
                _sent.ForEach(static one => one.Input.OnCommitted(one.Offsets));
                (_abort, _initialization) = (0, 0);
            }
            _sent.Clear();
        }
    }
}
