using Barnabas.Protocol;
using Barnabas.Protocol.Acls;

namespace Barnabas.Broker.Requests;

/// <summary>
/// Handles one API of the wire protocol. An instance serves all connections concurrently, so it must not keep per-request state. Derive from
/// <see cref="ApiHandler{TRequest,TResponse}"/>. ApiVersions advertises all registered handlers.
/// </summary>
public abstract class ApiHandler
{
    private protected ApiHandler(ApiKey key, ListenerKind listeners)
    {
        Descriptor = ApiCatalog.Get(key);
        Listeners = listeners;
    }

    /// <summary>The API served.</summary>
    public ApiKey Key => Descriptor.Key;

    /// <summary>The listeners that serve it.</summary>
    public ListenerKind Listeners { get; }

    /// <summary>The lowest version served: the lowest that has a schema, unless overridden.</summary>
    public virtual short LowestVersion => Descriptor.LowestVersion;

    /// <summary>The lowest version advertised, see <see cref="DroppedVersions"/>.</summary>
    public short AdvertisedLowestVersion => Math.Max(LowestVersion, DroppedVersions.LowestKafkaVersion(Key));

    /// <summary>The highest advertised version. Defaults to the highest stable version, or the highest unstable one if those are enabled.</summary>
    public virtual short HighestVersion =>
        Descriptor.LatestVersionUnstable && !ServesUnstableVersions ? (short)(Descriptor.HighestVersion - 1) : Descriptor.HighestVersion;

    /// <summary>The cluster ACL operation that every request requires, or null if the handler does its own authorization.</summary>
    public virtual AclOperation? ClusterOperation => null;

    /// <summary>
    /// Whether consecutive requests for this API on one connection may be processed concurrently. Otherwise, each request starts after the previous ones have
    /// completed, and therefore sees their effects.
    /// </summary>
    public virtual bool IsPipelined => false;

    /// <summary>
    /// Whether the request can be CPU-intensive and must therefore wait for a CPU permit. Only handlers that are not pipelined and do not access a
    /// partition log may return true.
    /// </summary>
    internal virtual bool IsCpuIntensive(RequestContext context, IRequest request) => false;

    /// <summary>
    /// Whether a request can be handled again, or rejected after it was handled, when memory is short. A handler whose result for one element can be large,
    /// because it depends on the node's state, must either return true and call <see cref="RequestMeter.CountResults"/>, or limit that result.
    /// </summary>
    internal virtual bool IsReadOnly => false;

    /// <summary>Estimates the memory that a request needs in addition to the amount that <see cref="MessageReader"/> counts for its elements.</summary>
    internal virtual long EstimateExtraBytes(IRequest request) => 0;

    internal ApiDescriptor Descriptor { get; }

    /// <summary>unstable.api.versions.enable. Set before the first request.</summary>
    internal bool ServesUnstableVersions { get; set; }

    internal bool Supports(short version) => version >= LowestVersion && version <= HighestVersion;

    internal abstract ValueTask<IResponse?> DispatchAsync(RequestContext context, IRequest request);

    internal abstract IResponse? BuildErrorResponse(RequestContext context, IRequest request, KafkaException error);
}
