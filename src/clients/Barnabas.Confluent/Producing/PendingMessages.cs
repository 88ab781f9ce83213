#nullable enable
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;

namespace Confluent.Kafka;

/// <summary>A message that the underlying client cannot accept yet.</summary>
internal readonly record struct PendingMessage(ProducerRecord<byte[]?, byte[]?> Record, Delivery Delivery, Deadline Deadline);

/// <summary>
/// Holds messages until the metadata of their topic arrives, and then passes them on in order. Unlike the underlying client, it keeps waiting
/// while no bootstrap server resolves or the login is rejected, and stops early for a topic that does not exist. Thread-safe.
/// </summary>
/// <param name="cluster">The source of metadata.</param>
/// <param name="events">Receives errors that are retried.</param>
/// <param name="propagation">How long a new topic may take to appear in the metadata.</param>
/// <param name="tryEnqueue">Passes a message on. Returns false if the metadata is missing, and throws if the message is rejected.</param>
/// <param name="fail">Completes a message with an error. It must not run application code.</param>
internal sealed class PendingMessages(
    ClusterClient cluster,
    ClientEvents events,
    TimeSpan propagation,
    Func<PendingMessage, bool> tryEnqueue,
    Action<PendingMessage, Error> fail
)
{
    private static readonly TimeSpan CheckInterval = TimeSpan.FromMilliseconds(100);

    private readonly Lock _gate = new();

    // A topic is present until its last message has been passed on, so that no later message overtakes it.
    private readonly Dictionary<string, Queue<PendingMessage>> _queues = new(StringComparer.Ordinal);
    private readonly HashSet<string> _missing = new(StringComparer.Ordinal);
    private volatile bool _hasQueues;
    private volatile bool _hasMissing;

    public bool Contains(string topic)
    {
        if (!_hasQueues)
            return false;
        lock (_gate)
            return _queues.ContainsKey(topic);
    }

    /// <summary>Whether a topic did not appear within the propagation time, and has not appeared since.</summary>
    public bool IsMissing(string topic)
    {
        if (!_hasMissing)
            return false;
        lock (_gate)
        {
            if (cluster.Metadata.Current.Topics.ContainsKey(topic))
                _missing.Remove(topic);
            _hasMissing = _missing.Count > 0;
            if (!_missing.Contains(topic))
                return false;
        }
        cluster.Metadata.RequestUpdate();
        return true;
    }

    public void Add(PendingMessage message)
    {
        var topic = message.Record.Topic;
        Queue<PendingMessage>? queue;
        lock (_gate)
        {
            if (_queues.TryGetValue(topic, out queue))
            {
                queue.Enqueue(message);
                return;
            }
            _queues[topic] = queue = new([message]);
            _hasQueues = true;
        }
        _ = Blocking.Start(() => RunAsync(topic, queue));
    }

    /// <summary>Fails all messages.</summary>
    public void Purge()
    {
        lock (_gate)
        {
            foreach (var queue in _queues.Values)
                FailAll(queue, ErrorCode.Local_PurgeQueue);
        }
    }

    private async Task RunAsync(string topic, Queue<PendingMessage> queue)
    {
        using var stopping = new CancellationTokenSource();
        Task<Error?>? lookup = null;
        Deadline? appearance = null;
        do
        {
            lookup ??= LookUpAsync(topic, stopping.Token);
            await Task.WhenAny(lookup, Task.Delay(CheckInterval, TimeProvider.System));
            if (lookup.IsCompleted)
            {
                if (await lookup is { } rejection)
                    FailAll(queue, rejection);
                lookup = null;
            }
            if (cluster.Metadata.TopicError(topic) != BarnabasErrorCode.UnknownTopicOrPartition)
                continue;
            appearance ??= new Deadline(propagation);
            if (appearance.Value.HasExpired)
                FailMissing(topic, queue);
        } while (!TryDrain(topic, queue));
        await stopping.CancelAsync();
    }

    // Returns the error if the topic cannot be used; null if it was found or the lookup has to be repeated.
    private async Task<Error?> LookUpAsync(string topic, CancellationToken cancellationToken)
    {
        try
        {
            await cluster.Metadata.GetTopicAsync(topic, cancellationToken);
            return null;
        }
        catch (BarnabasException error) when (error is UnresolvedBootstrapException or { ErrorCode: BarnabasErrorCode.SaslAuthenticationFailed })
        {
            events.OnError(error.ToError());
            await Task.Delay(cluster.Options.RetryBackoffMax, TimeProvider.System, CancellationToken.None);
            return null;
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return error.ToError();
        }
    }

    // Returns true once the queue is empty and removed. Takes the lock for each message, so that Produce is not blocked for long.
    private bool TryDrain(string topic, Queue<PendingMessage> queue)
    {
        while (true)
        {
            lock (_gate)
            {
                if (!queue.TryPeek(out var message))
                {
                    _queues.Remove(topic);
                    _hasQueues = _queues.Count > 0;
                    return true;
                }
                try
                {
                    if (message.Deadline.HasExpired)
                        fail(message, ErrorCode.Local_MsgTimedOut);
                    else if (!tryEnqueue(message))
                        return false;
                }
                catch (Exception error) when (error is not OutOfMemoryException)
                {
                    // The application's partitioner can throw any exception.
                    fail(message, error.ToError());
                }
                queue.Dequeue();
            }
        }
    }

    private void FailMissing(string topic, Queue<PendingMessage> queue)
    {
        lock (_gate)
        {
            _missing.Add(topic);
            _hasMissing = true;
            FailAll(queue, ErrorCode.UnknownTopicOrPart);
        }
    }

    private void FailAll(Queue<PendingMessage> queue, Error error)
    {
        lock (_gate)
        {
            while (queue.TryDequeue(out var message))
                fail(message, error);
        }
    }
}
