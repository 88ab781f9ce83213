using System.Net;
using Barnabas.Broker.Quotas;
using Barnabas.Metadata.Authorizer;
using Barnabas.Protocol;
using Barnabas.Protocol.Acls;
using Barnabas.Protocol.Messages;
using Barnabas.Transport.Server;

namespace Barnabas.Broker.Requests;

/// <summary>The original client of a forwarded request.</summary>
/// <param name="Principal">The client.</param>
/// <param name="IsTokenAuthenticated">Whether the client authenticated with a delegation token.</param>
/// <param name="Address">Its address.</param>
internal sealed record ForwardedClient(KafkaPrincipal Principal, bool IsTokenAuthenticated, IPAddress Address);

/// <summary>
/// The context of an in-flight request: its client, its connection and the resources held until the response is sent. Owned by the dispatcher.
/// </summary>
public sealed partial class RequestContext
{
    private List<IDisposable>? _untilSent;
    private Frame _frame;
    private bool _frameHeld;

    private RequestContext(RequestContext outer, ForwardedClient client, ApiKey apiKey, RequestHeader header)
    {
        Connection = outer.Connection;
        ListenerKind = outer.ListenerKind;
        ApiVersion = header.RequestApiVersion;
        CorrelationId = header.CorrelationId;
        ClientId = header.ClientId;
        RequestBytes = outer.RequestBytes;
        Arrived = outer.Arrived;
        Memory = outer.Memory;
        _apiKey = apiKey;
        _authorizer = outer._authorizer;
        Principal = client.Principal;
        ClientAddress = client.Address;
        IsTokenAuthenticated = client.IsTokenAuthenticated;
        IsForwarded = true;
    }

    internal RequestContext(
        ServerConnection connection,
        Frame frame,
        ListenerKind listenerKind,
        ApiKey apiKey,
        short apiVersion,
        int correlationId,
        string? clientId,
        StandardAuthorizer? authorizer
    )
    {
        Connection = connection;
        ListenerKind = listenerKind;
        ApiVersion = apiVersion;
        CorrelationId = correlationId;
        ClientId = clientId;
        RequestBytes = frame.Memory.Length;
        _frame = frame;
        _frameHeld = true;
        _apiKey = apiKey;
        _authorizer = authorizer;
        Principal = connection.Session is ClientSession session ? session.Principal : KafkaPrincipal.Anonymous;
        ClientAddress = connection.RemoteEndPoint.Address;
        IsTokenAuthenticated = connection.Session is ClientSession { IsTokenAuthenticated: true };
        IsForwarded = listenerKind == ListenerKind.Broker;
    }

    /// <summary>The version of the request and of its response.</summary>
    public short ApiVersion { get; }

    /// <summary>The correlation id from the request header.</summary>
    public int CorrelationId { get; }

    /// <summary>The client id from the request header, or null.</summary>
    public string? ClientId { get; }

    /// <summary>The name of the listener that received the request.</summary>
    public string ListenerName => Connection.ListenerName;

    /// <summary>The kind of listener that received the request.</summary>
    public ListenerKind ListenerKind { get; }

    /// <summary>The client's address.</summary>
    public IPAddress ClientAddress { get; }

    /// <summary>Whether a broker forwarded the request to the controller.</summary>
    public bool IsForwarded { get; }

    /// <summary>The user name for quotas: the principal name without its type.</summary>
    public string User => Principal.Name;

    /// <summary>The time in milliseconds by which quotas delay the client's next request.</summary>
    public int ThrottleTimeMs { get; private set; }

    /// <summary>The request size in bytes, excluding the length prefix.</summary>
    public int RequestBytes { get; }

    /// <summary>Cancelled when the connection ends.</summary>
    public CancellationToken Cancellation => Connection.Closed;

    /// <summary>The connection, which lives longer than the request.</summary>
    public ServerConnection Connection { get; }

    /// <summary>Counts the memory that is built from the request. The dispatcher sets it before it calls a handler.</summary>
    internal RequestMeter Memory { get; init; } = null!;

    /// <summary>The size of the request header in bytes.</summary>
    internal int HeaderBytes { get; init; }

    /// <summary>Whether the request's buffer counts toward <c>queued.max.request.bytes</c>, so that other large requests may wait for it.</summary>
    internal bool HasLargeFrame => RequestBytes > RequestMemory.LargestExemptBytes;

    /// <summary>The request without its header. Valid until <see cref="ReleaseFrame"/>.</summary>
    internal ReadOnlyMemory<byte> Body => _frame.Memory[HeaderBytes..];

    /// <summary>The clock timestamp at which processing started.</summary>
    internal long Arrived { get; set; }

    /// <summary>
    /// Whether the request is exempt from request_percentage. Authorized inter-broker requests are exempt, because all clients depend on them.
    /// </summary>
    internal bool IsExemptFromRequestQuota { get; set; }

    /// <summary>Throttles the client. If called more than once, the longest time applies.</summary>
    public void Throttle(int milliseconds) => ThrottleTimeMs = Math.Max(ThrottleTimeMs, milliseconds);

    /// <summary>Keeps a resource, such as the memory of fetched records, alive until the response is sent or dropped.</summary>
    public void DisposeWhenSent(IDisposable owner) => (_untilSent ??= []).Add(owner);

    /// <summary>Releases the request buffer early. Use it for delayed requests that no longer need the buffer.</summary>
    public void ReleaseFrame()
    {
        if (!_frameHeld)
            return;
        _frameHeld = false;
        _frame.Dispose();
        _frame = default;
    }

    /// <summary>Creates the context for the request embedded in an envelope, with the original client's identity.</summary>
    internal RequestContext Forwarded(ForwardedClient client, ApiKey apiKey, RequestHeader header) => new(this, client, apiKey, header);

    /// <summary>Releases everything that a response has not taken over. Can be called repeatedly.</summary>
    internal void Release()
    {
        if (!Memory.IsSending)
            Memory.Release();
        ReleaseFrame();
        DisposeUntilSent();
    }

    internal List<IDisposable>? TakeUntilSent()
    {
        var taken = _untilSent;
        _untilSent = null;
        return taken;
    }

    internal void DisposeUntilSent()
    {
        if (TakeUntilSent() is { } owners)
        {
            foreach (var owner in owners)
                owner.Dispose();
        }
    }
}
