using System.Runtime.ExceptionServices;
using Barnabas.Protocol;

namespace Barnabas.Client.Consumer.Membership;

/// <summary>Calls a rebalance listener and lets the rebalance continue if the listener throws. Otherwise, the whole group would wait for this member.</summary>
internal static class Revocation
{
    /// <summary>Calls the listener. Throws only if the poll was cancelled, in which case the next poll calls the listener again.</summary>
    /// <returns>The listener's exception, which the poll throws after it has revoked the partitions.</returns>
    public static async ValueTask<ExceptionDispatchInfo?> NotifyAsync(
        IRebalanceListener? listener,
        List<TopicPartition> revoked,
        CancellationToken cancellationToken
    )
    {
        try
        {
            if (listener is not null && revoked.Count > 0)
                await listener.OnPartitionsRevokedAsync(revoked, cancellationToken);
            return null;
        }
        catch (Exception error) when (!cancellationToken.IsCancellationRequested)
        {
            return ExceptionDispatchInfo.Capture(error);
        }
    }
}
