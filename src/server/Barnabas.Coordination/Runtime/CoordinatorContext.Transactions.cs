using Barnabas.Protocol;
using Barnabas.Protocol.Compression;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;
using Barnabas.Storage;

namespace Barnabas.Coordination.Runtime;

internal sealed partial class CoordinatorContext<TShard>
{
    public Task<T> WriteTransactionalAsync<T>(TransactionalProducer producer, Func<TShard, CoordinatorResult<T>> operation)
    {
        var reply = new ParkedReply<T>().FailWhen(Unloaded);
        PostRequest(self =>
            self.Execute(operation, reply, (parts, result) =>
                self.WriteTransactional(parts, producer, result, new DeferredReply<T>(result.OnCommitted, result.Response, reply))
            )
        );
        return reply.Task;
    }

    public Task CompleteTransactionAsync(TransactionEnd end)
    {
        var reply = new ParkedReply<bool>().FailWhen(Unloaded);
        Post(self =>
            self.Execute(
                static _ => new CoordinatorResult<bool>([], true),
                reply,
                (parts, _) => self.WriteMarker(parts, end, new DeferredReply<bool>(null, true, reply))
            )
        );
        return reply.Task;
    }

    /// <summary>Flushes the open batch, then writes a producer's transactional records in a separate batch.</summary>
    private void WriteTransactional(LoadedShard parts, TransactionalProducer producer, CoordinatorResult result, DeferredReply reply)
    {
        if (result.Records.Count == 0)
        {
            ReplyWhenCommitted(parts, reply);
            return;
        }

        try
        {
            var entries = Prepare(parts, result.Records, 0, result.Records.Count, needsOwnBatch: true);
            using var builder = new RecordBatchBuilder(
                new RecordBatchOptions
                {
                    Codec = CompressionCodecs.Get(_environment.Options.Compression),
                    ProducerId = producer.ProducerId,
                    ProducerEpoch = producer.ProducerEpoch,
                    BaseSequence = 0,
                    IsTransactional = true,
                }
            );
            for (var i = 0; i < entries.Length; i++)
            {
                builder.Append(
                    parts.Context.NowMs,
                    entries[i].Key,
                    entries[i].Value is { } value ? new ReadOnlyMemory<byte>(value) : default(ReadOnlyMemory<byte>?)
                );
                parts.Shard.Replay(parts.WrittenOffset + i, producer.ProducerId, result.Records[i]);
            }

            AppendTransactional(parts, builder.Build(), new TransactionAppend(producer.Guard), entries.Length, reply);
        }
        catch (RecordsRejectedException e)
        {
            parts.Rollback.UnwindToCheckpoint();
            reply.Complete(e.Cause);
        }
    }

    private void WriteMarker(LoadedShard parts, TransactionEnd end, DeferredReply reply)
    {
        Flush();
        // The flush reloaded the shard, which has failed the request.
        if (!ReferenceEquals(_parts, parts))
            return;

        var batch = new EndTransactionMarker(end.IsCommit, end.CoordinatorEpoch).BuildBatch(0, parts.Context.NowMs, -1, end.ProducerId, end.ProducerEpoch);
        parts.Shard.ReplayEndTransactionMarker(end.ProducerId, end.IsCommit);
        AppendTransactional(parts, batch, new TransactionAppend(null, end.TransactionVersion), 1, reply);
    }

    private void AppendTransactional(LoadedShard parts, Memory<byte> bytes, TransactionAppend transaction, int recordCount, DeferredReply reply)
    {
        long endOffset;
        try
        {
            using var timeout = AbandonOnTimeout(parts);
            FailurePoint.Reach("coordinator.transactional.append");
            endOffset = parts.Partition.Append(bytes, _epoch, transaction);
            FailurePoint.Reach("coordinator.transactional.written");
        }
        catch (Exception e) when (IsAppendAbsent(parts, e))
        {
            var failure = CoordinatorErrors.Wrap(e);
            _environment.RequestLogger.AppendFailed(e, _topicPartition, bytes.Length, failure.ErrorCode);
            parts.Rollback.Unwind();
            reply.Complete(failure);
            return;
        }

        parts.Rollback.Clear();
        if (endOffset != parts.WrittenOffset + recordCount)
        {
            _environment.Logger.UnexpectedOffset(_topicPartition, parts.WrittenOffset + recordCount, endOffset);
            reply.Complete(new KafkaException(ErrorCode.NotCoordinator));
            Reload();
            return;
        }

        parts.WrittenOffset = endOffset;
        reply.Offset = endOffset;
        reply.DeadlineMs = TickMs + _environment.Options.WriteTimeoutMs;
        parts.Deferred.Add(reply);
        Advance(parts, parts.Partition.HighWatermark);
    }
}
