using System.Globalization;
using System.Text;
using Barnabas.Client.Admin;
using Barnabas.Client.Networking;
using Barnabas.Client.Producer;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Secrets;
using Barnabas.Connect.Tasks;
using Barnabas.Connect.Worker;
using Barnabas.Protocol;
using Barnabas.Protocol.Records;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>Writes failed records to <c>errors.deadletterqueue.topic.name</c>. Thread-safe.</summary>
/// <param name="topic">The topic, with the settings to create it if it does not exist.</param>
/// <param name="hasContext">Whether to add headers that describe where and why a record failed.</param>
/// <param name="task">The task whose records these are.</param>
/// <param name="producer">The producer; <see cref="CloseAsync"/> closes it.</param>
/// <param name="admin">Creates the client that looks up and creates the topic.</param>
/// <param name="logger">Logs a topic that is created with fewer replicas.</param>
internal sealed class DeadLetterQueue(
    NewTopic topic,
    bool hasContext,
    ConnectorTaskId task,
    Producer<byte[]?, byte[]?> producer,
    Func<AdminClient> admin,
    ILogger logger
)
{
    /// <summary>The size limit of a dead letter. It is above Kafka's, because a record can fail for its size, or fit its topic only compressed.</summary>
    public const int MaxBytes = 32 * 1024 * 1024;

    private const string Prefix = "__connect.errors.";
    private const int ShortMessageLength = 500;

    private readonly ErrorTraces _traces = new();
    private int _pendingWrites;

    /// <summary>The topic's name.</summary>
    internal string Topic => topic.Name;

    /// <summary>The producer's connections.</summary>
    internal ClusterClient Cluster => producer.Cluster;

    /// <summary>Whether a record is waiting to be acknowledged.</summary>
    internal bool IsWriting => Volatile.Read(ref _pendingWrites) > 0;

    /// <summary>Masks the connector's secrets in the context headers.</summary>
    internal SecretMask Mask { get; init; } = new([]);

    /// <summary>Set if the producer is transactional, because a failed send would abort its transaction. Calls must then be sequential.</summary>
    internal TopicLimits? Limits { get; init; }

    /// <summary>Creates the topic instead of the admin client, or null.</summary>
    internal TopicCreation? Creation { get; init; }

    private Denials Denials => new(Cluster.Time);

    /// <summary>Creates the topic if it does not exist.</summary>
    /// <exception cref="ConnectException">It cannot be created.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        if (Creation is not null)
        {
            await Creation.EnsureAsync(topic.Name, cancellationToken);
            return;
        }

        await using var client = admin();
        if ((await client.ListTopicsAsync(cancellationToken: cancellationToken)).Any(listed => listed.Name == topic.Name))
            return;
        var maxBytes = Math.Max(MaxBytes, producer.Options.MaxRequestSizeBytes).ToString(CultureInfo.InvariantCulture);
        var wanted = topic with { Configs = new Dictionary<string, string?> { ["max.message.bytes"] = maxBytes } };
        while ((await client.CreateTopicsAsync([wanted], cancellationToken: cancellationToken))[topic.Name].Error is { } error)
        {
            switch (error.ErrorCode)
            {
                case ErrorCode.TopicAlreadyExists:
                    return;
                case ErrorCode.InvalidReplicationFactor when wanted.ReplicationFactor != -1:
                    // The default factor of 3 exceeds the number of brokers in a small cluster.
                    TaskLogMessages.DeadLettersLessReplicated(logger, task, topic.Name, topic.ReplicationFactor);
                    wanted = wanted with { ReplicationFactor = -1 };
                    break;
                case ErrorCode.PolicyViolation or ErrorCode.InvalidConfig when wanted.Configs != topic.Configs:
                    // Hosted clusters cap the size of a message.
                    wanted = wanted with { Configs = topic.Configs };
                    break;
                default:
                    var reason = Denials.OfCreation(error, client.Cluster.Options, topic.Name);
                    throw new ConnectException($"Could not initialize dead letter queue with topic={topic.Name}: {reason}", error);
            }
        }
    }

    /// <summary>Completes when the record is stored or has joined the producer's transaction.</summary>
    /// <exception cref="ConnectException">It could not be written.</exception>
    internal async Task WriteAsync(DeadLetter record, RecordFailure failure, CancellationToken cancellationToken)
    {
        Interlocked.Increment(ref _pendingWrites);
        try
        {
            // The record fit into its original topic, so it may fit with less context. An error message can quote the whole value.
            if (hasContext && (await TrySendAsync(isShort: false) || await TrySendAsync(isShort: true)))
                return;
            await SendAsync(record, [.. record.Headers], cancellationToken);
        }
        catch (KafkaException error) when (error.ErrorCode == ErrorCode.MessageTooLarge)
        {
            throw new ConnectException(
                $"The record {record.Location} is too large for the dead letter topic {topic.Name}: {error.Message.TrimEnd('.')}. Raise the topic's "
                    + "max.message.bytes, and if the producer rejected the record, producer.override.max.request.size and producer.override.buffer.memory. "
                    + "To skip the record instead, remove the dead letter topic from the connector's configuration.",
                error
            );
        }
        catch (KafkaException error)
        {
            var reason = Denials.OfProducer(error, producer.Options, topic.Name);
            throw new ConnectException($"The record {record.Location} could not be written to the dead letter topic {topic.Name}: {reason}", error);
        }
        finally
        {
            Interlocked.Decrement(ref _pendingWrites);
        }

        async Task<bool> TrySendAsync(bool isShort)
        {
            try
            {
                await SendAsync(record, WithContext(record, failure, isShort), cancellationToken);
                return true;
            }
            catch (KafkaException error) when (error.ErrorCode == ErrorCode.MessageTooLarge)
            {
                return false;
            }
        }
    }

    /// <summary>Sends the pending records now, because the task waits for them. Their writes report any failure.</summary>
    internal void EndLinger() => _ = producer.FlushAsync(CancellationToken.None);

    /// <summary>Closes the producer.</summary>
    public ValueTask CloseAsync() => producer.DisposeAsync();

    /// <summary>Closes the producer without sending the pending records.</summary>
    internal Task AbortAsync() => producer.CloseAsync(TimeSpan.Zero);

    private async Task SendAsync(DeadLetter record, List<RecordHeader> headers, CancellationToken cancellationToken)
    {
        var letter = new ProducerRecord<byte[]?, byte[]?>(topic.Name, record.Key, record.Value) { Timestamp = record.Timestamp, Headers = headers };
        if (Limits is null)
            await producer.ProduceAsync(letter, cancellationToken).Joined();
        else if (await Limits.FindRejectionAsync(letter, cancellationToken) is { } rejection)
            throw rejection;
        else
            await producer.EnqueueAsync(letter, cancellationToken);
    }

    private List<RecordHeader> WithContext(DeadLetter record, RecordFailure failure, bool isShort)
    {
        List<RecordHeader> headers = [.. record.Headers];
        var message = Mask.Apply(failure.Error.Message);
        foreach (var (name, text) in record.Origin)
            Add(headers, name, name.StartsWith("source.", StringComparison.Ordinal) ? Mask.Apply(text) : text);
        Add(headers, "connector.name", task.Connector);
        Add(headers, "task.id", task.Task.ToString(CultureInfo.InvariantCulture));
        Add(headers, "stage", ErrorStages.NameOf(failure.Stage));
        Add(headers, "class.name", failure.PluginName);
        Add(headers, "exception.class.name", failure.Error.GetType().FullName!);
        Add(headers, "exception.message", isShort ? message[..Math.Min(message.Length, ShortMessageLength)] : message);
        if (!isShort)
            Add(headers, "exception.stacktrace", Mask.Apply(_traces.Of(failure.Error)));
        return headers;
    }

    private static void Add(List<RecordHeader> headers, string name, string text) => headers.Add(new RecordHeader(Prefix + name, Encoding.UTF8.GetBytes(text)));
}
