using Barnabas.Client;
using Barnabas.Client.Producer;
using Barnabas.Client.Serialization;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Stores;

/// <summary>
/// The leader's writes to the config topic, one at a time. With producer options, each write is a transaction, and a new leader fences its
/// predecessor (KIP-618). A caller that cancels stops waiting, but never interrupts a write that has begun. Thread-safe.
/// </summary>
internal sealed class LeaderWriter(KafkaLog log, string topic, ProducerOptions? options, ClientEnvironment environment, ILogger logger) : IAsyncDisposable
{
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stopping = new();
    private Task _current = Task.CompletedTask;
    private Producer<byte[]?, byte[]?>? _producer;

    /// <exception cref="ConnectException">The transactional producer cannot be initialized.</exception>
    public Task ClaimAsync(CancellationToken cancellationToken) =>
        options is null ? Task.CompletedTask : RunExclusiveAsync(() => InitializeAsync(options), cancellationToken);

    public Task ReleaseAsync(CancellationToken cancellationToken) => RunExclusiveAsync(CloseProducerAsync, cancellationToken);

    /// <summary>Writes the records and reads them back. The last one is written only if all others were.</summary>
    /// <exception cref="PrivilegedWriteException">The transaction failed, most likely because another worker is the leader.</exception>
    public async Task WriteAsync(IReadOnlyList<ConfigRecord> records, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        await RunExclusiveAsync(() => SendAsync(records), cancellationToken);
        await log.ReadToEndAsync(cancellationToken);
    }

    /// <summary>
    /// Like <see cref="WriteAsync"/>, but for records that depend on the topic's contents. Reads all earlier writes first, and then calls the given function to
    /// build the records.
    /// </summary>
    public async Task ReadAndWriteAsync(Func<IReadOnlyList<ConfigRecord>> plan, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        await RunExclusiveAsync(PlanAndSendAsync, cancellationToken);
        await log.ReadToEndAsync(cancellationToken);

        async Task PlanAndSendAsync()
        {
            // Until the claim aborts it, an earlier leader's open transaction would block the read.
            if (options is not null)
                _ = ClaimedProducer();
            await log.ReadToEndAsync(cancellationToken);
            await SendAsync(plan());
        }
    }

    public async ValueTask DisposeAsync()
    {
        Task current;
        lock (_gate)
            current = _current;
        await current.CompletesWithinAsync(KafkaLog.CloseTimeout, environment.Time);
        await _stopping.CancelLaterAsync();
        await CloseProducerAsync();
    }

    private async Task RunExclusiveAsync(Func<Task> work, CancellationToken cancellationToken)
    {
        OneThread.LeaveCallersContext();
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        while (true)
        {
            cancellationToken.ThrowIfCancellationRequested();
            Task current;
            lock (_gate)
                current = _current = _current.IsCompleted ? done.Task : _current;
            if (current == done.Task)
                break;
            await current.Joined().WaitAsync(cancellationToken);
        }

        await RunAsync().WaitAsync(cancellationToken);

        async Task RunAsync()
        {
            try
            {
                await work();
            }
            catch (Exception error) when (cancellationToken.IsCancellationRequested && error is not OperationCanceledException)
            {
                // The caller is no longer waiting for the result.
                StoreLogMessages.ConfigNotWritten(logger, topic, error.Message);
                throw;
            }
            finally
            {
                done.SetResult();
            }
        }
    }

    private async Task InitializeAsync(ProducerOptions transactional)
    {
        if (_producer is not null)
            return;
        var producer = new Producer<byte[]?, byte[]?>(transactional, Serializers.ByteArray, Serializers.ByteArray, environment);
        _producer = producer;
        try
        {
            await producer.InitTransactionsAsync(_stopping.Token);
        }
        catch (Exception error)
        {
            await CloseProducerAsync();
            throw new ConnectException("Failed to create and initialize fencable producer for config topic", error);
        }
    }

    private async Task SendAsync(IReadOnlyList<ConfigRecord> records)
    {
        if (records.Count == 0)
            return;
        var encoded = records.Select(record => ConfigRecordFormat.Write(topic, record)).ToList();
        if (options is not null)
        {
            await SendInTransactionAsync(ClaimedProducer(), encoded);
            return;
        }

        await Task.WhenAll(encoded[..^1].Select(record => log.SendAsync(record.Key, record.Value, _stopping.Token)));
        await log.SendAsync(encoded[^1].Key, encoded[^1].Value, _stopping.Token);
    }

    private async Task SendInTransactionAsync(Producer<byte[]?, byte[]?> producer, List<KeyValuePair<byte[], byte[]?>> records)
    {
        log.RequireWritable();
        var transaction = CommitAsync();
        try
        {
            // A fenced leader is healthy.
            await log.TrackWriteAsync(transaction, isDiscarded: () => transaction.Exception?.InnerException is not KafkaTimeoutException);
        }
        catch (Exception error)
        {
            // The next claim, by this worker or by a new leader, aborts the transaction.
            await CloseProducerAsync();
            throw new PrivilegedWriteException("Failed to perform fencable send to config topic", error);
        }

        async Task CommitAsync()
        {
            producer.BeginTransaction();
            foreach (var (key, value) in records)
                await producer.EnqueueAsync(log.CreateRecord(key, value), _stopping.Token);
            await producer.CommitTransactionAsync(_stopping.Token);
        }
    }

    private Producer<byte[]?, byte[]?> ClaimedProducer() =>
        _producer ?? throw new PrivilegedWriteException("Cannot produce to config topic without claiming write privileges first");

    private Task CloseProducerAsync() => Interlocked.Exchange(ref _producer, null)?.CloseAsync(TimeSpan.Zero) ?? Task.CompletedTask;
}
