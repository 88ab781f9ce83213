using System.Net;
using Barnabas.Client.Admin;
using Barnabas.Configuration;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Transport;
using Barnabas.Transport.Server;
using Microsoft.Extensions.Logging;
using static Barnabas.Broker.Requests.ClientEvidence;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Logs the writes and joins that need a remedy, and keeps the recent ones for the console and the diagnosis. Many programs never check their results. It also
/// keeps the recent denials and failed logins, which are logged elsewhere. Thread-safe.
/// </summary>
internal sealed class RejectedRequests(TimeProvider time, ILogger logger)
{
    private const int MaxEntries = 20;

    private static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(5);

    // Denials and logins have separate limits, so that they cannot displace the other entries.
    private readonly LogLimiter<Key> _limiter = new(time, MaxEntries);
    private readonly LogLimiter<Key> _denialLimiter = new(time, MaxEntries);
    private readonly LogLimiter<Key> _loginLimiter = new(time, MaxEntries);
    private readonly List<Entry> _logins = [];
    private readonly List<Entry> _recent = [];
    private readonly List<Entry> _denials = [];

    /// <summary>The log messages of the last five minutes, newest first.</summary>
    public IReadOnlyList<string> Recent() => [.. Unexpired(_recent).Select(entry => entry.Text)];

    /// <summary>The rejections, denials and failed logins of the last five minutes, for the resources that the caller may describe.</summary>
    public List<Rejection> DescribeFor(EvidenceReader caller) =>
        [
            .. from entry in Unexpired(_recent).Concat(Unexpired(_denials)).Concat(Unexpired(_logins))
            let rejection = entry.Rejection
            where rejection.Type == ResourceType.Cluster || caller.MayDescribe(rejection.Type, rejection.Name)
            let isIdentified = caller.MayIdentify(entry.Key.Principal)
            select rejection with
            {
                Client = isIdentified ? rejection.Client : Rejection.Hidden,
                Detail = isIdentified || rejection.Kind != RejectionKind.Login ? rejection.Detail : Rejection.Hidden,
                AgeMs = (long)time.GetElapsedTime(entry.At).TotalMilliseconds,
            },
        ];

    /// <summary>Keeps a connection that could not start a session. It has neither a principal nor a client ID.</summary>
    public void AddLogin(ServerConnection connection, LoginFailure failure)
    {
        var (kind, error) = failure.IsMismatch
            ? (RejectionKind.ProtocolMismatch, ErrorCode.IllegalSaslState)
            : (RejectionKind.Login, ErrorCode.SaslAuthenticationFailed);
        var reason = Printable(failure.Reason).TrimEnd('.');
        var key = new Key(connection.RemoteEndPoint.Address, "", reason, connection.ListenerName, error);
        if (_loginLimiter.TryAcquire(key))
            Keep(_logins, key, new(kind, ResourceType.Cluster, key.Name, error, key.Address.ToString(), reason, ""), "");
    }

    public void AddWrite(RequestContext context, string topic, ErrorCode error, string? message) => Add(context, RejectionKind.Write, topic, error, message);

    public void AddJoin(RequestContext context, string group, ErrorCode error, string? message) => Add(context, RejectionKind.Join, group, error, message);

    /// <summary>Keeps a denied operation on a topic or a group.</summary>
    public void AddDenial(RequestContext context, AclOperation operation, ResourceType type, string name)
    {
        var error = type == ResourceType.Topic ? ErrorCode.TopicAuthorizationFailed : ErrorCode.GroupAuthorizationFailed;
        if (KeyOf(context, name, error) is var key && _denialLimiter.TryAcquire(key))
            Keep(_denials, key, new(RejectionKind.Denial, type, key.Name, error, Describe(key), operation.ToString(), ""), "");
    }

    private static Key KeyOf(RequestContext context, string name, ErrorCode error) =>
        new(context.ClientAddress, Printable(context.Principal.ToString()), Printable(context.ClientId ?? ""), Printable(name), error);

    private static string Describe(Key key) => new ClientIdentity(key.ClientId, key.Principal, key.Address.ToString()).ToString();

    private void Add(RequestContext context, RejectionKind kind, string name, ErrorCode error, string? message)
    {
        if (RemedyOf(error) is not { } remedy || (KeyOf(context, name, error) is var key && !_limiter.TryAcquire(key)))
            return;
        var cause = Printable(message ?? ErrorCodes.Message(error)).TrimEnd('.');
        var (type, action) = kind == RejectionKind.Write ? (ResourceType.Topic, "write to") : (ResourceType.Group, "join of group");
        var rejection = new Rejection(kind, type, key.Name, error, Describe(key), cause, Hints.For(cause) ?? remedy);
        var text = $"Rejected a {action} {key.Name} by client {rejection.Client} with {ErrorCodes.Name(error)}: {cause}. {rejection.Remedy}";
        RequestLogMessages.Rejected(logger, text);
        Keep(_recent, key, rejection, text);
    }

    private void Keep(List<Entry> entries, Key key, Rejection rejection, string text)
    {
        lock (entries)
        {
            entries.RemoveAll(entry => entry.Key == key);
            entries.Insert(0, new(key, rejection, text, time.GetTimestamp()));
            if (entries.Count > MaxEntries)
                entries.RemoveAt(MaxEntries);
        }
    }

    private List<Entry> Unexpired(List<Entry> entries)
    {
        lock (entries)
            return entries.FindAll(entry => time.GetElapsedTime(entry.At) < Lifetime);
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
            ErrorCode.GroupMaxSizeReached => "Raise group.max.size, or run fewer members.",
            _ => null,
        };

    private readonly record struct Key(IPAddress Address, string Principal, string ClientId, string Name, ErrorCode Error);

    private sealed record Entry(Key Key, Rejection Rejection, string Text, long At);
}
