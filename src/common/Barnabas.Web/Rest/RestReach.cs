using Barnabas.Configuration.Brokers;
using Barnabas.Transport;
using Barnabas.Transport.Reach;
using Microsoft.Extensions.Logging;

namespace Barnabas.Web.Rest;

/// <summary>Restricts the listeners without a host to this machine, for a server that advertises <c>localhost</c>. Immutable.</summary>
internal sealed class RestReach
{
    private readonly ListenerReach _reach;
    private readonly TimeProvider _time;

    private RestReach(ListenerReach reach, TimeProvider time) => (_reach, _time) = (reach, time);

    /// <summary>Returns the restriction of a server, or null if it advertises another host.</summary>
    /// <param name="advertised">The advertised hosts.</param>
    /// <param name="source">The setting that lists them.</param>
    /// <param name="key">The setting for the server's own name.</param>
    /// <param name="time">The clock.</param>
    /// <param name="listMembers">Returns the hosts of the other servers that forward requests to this one. Null if there are none.</param>
    public static RestReach? Of(
        IReadOnlyCollection<string> advertised,
        string source,
        string key,
        TimeProvider time,
        Func<Task<IEnumerable<string>>>? listMembers = null
    )
    {
        if (advertised.Count == 0 || !advertised.All(HostAndPort.IsLoopback) || LocalNetwork.OfProcess.IsImage)
            return null;
        var reach = new ListenerReach($"{source} names only localhost. To open the listener, set {key} to this machine's name or address");
        return new(listMembers is null ? reach : reach with { ListMembersAsync = listMembers }, time);
    }

    public ITransport Apply(ITransport transport, ILogger logger) => new RestrictedTransport(transport, _reach, LocalNetwork.OfProcess, _time, logger);
}
