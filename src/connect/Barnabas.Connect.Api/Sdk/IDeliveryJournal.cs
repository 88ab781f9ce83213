using Barnabas.Client.Producer;
using Barnabas.Protocol;

namespace Barnabas.Connect.Sdk;

/// <summary>
/// Lets a source task store where its records were written. The worker writes the journal's entries with the task's producer: in the same transaction with
/// exactly-once delivery, and otherwise every second and before each offset commit. Entries bypass transforms and converters. Unlike
/// <see cref="SourceTask.CommitRecordAsync"/>, a journal does not make a poll wait for acknowledgements. Implementations are thread-safe and do not block.
/// </summary>
internal interface IDeliveryJournal
{
    /// <summary>Whether <see cref="TakeEntries"/> has anything to return.</summary>
    bool HasEntries { get; }

    /// <summary>Called when Kafka has acknowledged a record, in offset order for each partition. Its transaction may still be aborted.</summary>
    void OnDelivered(IReadOnlyDictionary<string, object?>? sourceOffset, in DeliveryReport report);

    /// <summary>Called when a record will not be written.</summary>
    /// <param name="sourceOffset">The record's source offset.</param>
    /// <param name="error">The error that <c>errors.tolerance</c> skipped, or null if a transform filtered the record.</param>
    void OnDropped(IReadOnlyDictionary<string, object?>? sourceOffset, Exception? error);

    /// <summary>Removes and returns the entries for the records that were delivered so far.</summary>
    IReadOnlyList<ProducerRecord<byte[]?, byte[]?>> TakeEntries();

    /// <summary>With exactly-once delivery, called between <see cref="TakeEntries"/> and the commit. An exception aborts the transaction.</summary>
    ValueTask BeforeCommitAsync(CancellationToken cancellationToken);

    /// <summary>Called when the last entries that were taken are written and, with exactly-once delivery, committed.</summary>
    /// <param name="error">Null on success. With exactly-once delivery, an error fails the task instead.</param>
    void OnWritten(KafkaException? error);
}
