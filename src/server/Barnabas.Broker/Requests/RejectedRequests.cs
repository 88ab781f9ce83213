using System.Net;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Transport;
using Microsoft.Extensions.Logging;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Logs the writes and joins that need a remedy, and keeps the recent ones for the console. Many programs never check their results. Thread-safe.
/// </summary>
internal sealed class RejectedRequests(TimeProvider time, ILogger logger)
{
    private const int MaxEntries = 20;
    private const int MaxTextLength = 300;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    private readonly LogLimiter<Key> _limiter = new(time, MaxEntries);
    private readonly List<(Key Key, string Text, long At)> _recent = [];

    /// <summary>The descriptions of the last five minutes, newest first.</summary>
    public IReadOnlyList<string> Recent()
    {
        lock (_recent)
            return [.. _recent.Where(entry => time.GetElapsedTime(entry.At) < Lifetime).Select(entry => entry.Text)];
    }

    public void AddWrite(RequestContext context, string topic, ErrorCode error, string? message) => Add(context, "write to", topic, error, message);

    public void AddJoin(RequestContext context, string group, ErrorCode error, string? message) => Add(context, "join of group", group, error, message);

    /// <summary>Reports an accepted write that retention will delete at its next check.</summary>
    public void AddTimestampInSeconds(RequestContext context, string topic, long timestamp)
    {
        if (KeyOf(context, topic, ErrorCode.None) is var key && _limiter.TryAcquire(key))
            Report(key, $"Client {Describe(context, key)} wrote the timestamp {timestamp} to {key.Name}, which is in 1970. {Hints.TimestampInSeconds}");
    }

    private static Key KeyOf(RequestContext context, string name, ErrorCode error) =>
        new(context.ClientAddress, Printable(context.ClientId ?? ""), Printable(name), error);

    private static string Describe(RequestContext context, Key key) => $"'{key.ClientId}' ({Printable(context.Principal.ToString())} at {key.Address})";

    private void Add(RequestContext context, string action, string name, ErrorCode error, string? message)
    {
        if (RemedyOf(error) is not { } remedy || (KeyOf(context, name, error) is var key && !_limiter.TryAcquire(key)))
            return;
        var cause = Printable(message ?? ErrorCodes.Message(error)).TrimEnd('.');
        Report(key, $"Rejected a {action} {key.Name} by client {Describe(context, key)} with {ErrorCodes.Name(error)}: {cause}. {Hints.For(cause) ?? remedy}");
    }

    private void Report(Key key, string text)
    {
        RequestLogMessages.Rejected(logger, text);
        lock (_recent)
        {
            _recent.RemoveAll(entry => entry.Key == key);
            _recent.Insert(0, (key, text, time.GetTimestamp()));
            if (_recent.Count > MaxEntries)
                _recent.RemoveAt(MaxEntries);
        }
    }

    // Clients recover from the other errors automatically.
    private static string? RemedyOf(ErrorCode error) =>
        error switch
        {
            ErrorCode.MessageTooLarge => Hints.RecordTooLarge,
            ErrorCode.RecordListTooLarge => "Raise segment.bytes of the topic.",
            ErrorCode.NotEnoughReplicas => Hints.NotEnoughReplicas,
            ErrorCode.TopicAuthorizationFailed or ErrorCode.TransactionalIdAuthorizationFailed => Hints.NotAuthorized,
            ErrorCode.InvalidTimestamp =>
                "Correct the producer's clock or timestamp unit, or raise message.timestamp.after.max.ms or before.max.ms of the topic.",
            ErrorCode.InvalidRecord or ErrorCode.CorruptMessage => "Correct the records, or upgrade the client library.",
            ErrorCode.InvalidTopicException => "Clients cannot write to an internal topic.",
            ErrorCode.PolicyViolation => "Reuse producers, lower producer.id.expiration.ms, or give the broker more memory.",
            ErrorCode.InvalidRequiredAcks => "Set acks to 0, 1 or all.",
            ErrorCode.UnsupportedCompressionType => "Set another compression.type, or upgrade the client library.",
            ErrorCode.KafkaStorageError => "Check the broker's disks with barnabas cluster health.",
            ErrorCode.InconsistentGroupProtocol => Hints.InconsistentProtocol,
            ErrorCode.InvalidSessionTimeout => Hints.SessionTimeout,
            ErrorCode.GroupMaxSizeReached => "Raise group.max.size, or use another group.",
            _ => null,
        };

    private static string Printable(string text) => string.Concat(text.Take(MaxTextLength).Select(c => char.IsControl(c) ? '?' : c));

    private readonly record struct Key(IPAddress Address, string ClientId, string Name, ErrorCode Error);
}
