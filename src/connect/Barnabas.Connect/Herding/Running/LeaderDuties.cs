using Barnabas.Connect.Distributed;
using Barnabas.Connect.Herding.Requests;
using Barnabas.Connect.Herding.State;
using Barnabas.Connect.Stores;
using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;
using Microsoft.Extensions.Logging;

namespace Barnabas.Connect.Herding.Running;

/// <summary>The leader's background work: it fences the previous leader, rotates the session key, and deletes unused task configurations.</summary>
internal sealed class LeaderDuties(
    IConfigStore configs,
    IWorkerGroup group,
    ConfigWriter writer,
    LeaderClient leader,
    RequestScope requests,
    TimeProvider time,
    ILogger logger
)
{
    private static readonly TimeSpan InitialBackoff = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan MaxBackoff = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan MaxInterval = TimeSpan.FromHours(1);

    private readonly Signal _assigned = new(time);

    public void OnAssigned() => _assigned.Set();

    public async Task RunAsync(CancellationToken stopping)
    {
        var failures = 0;
        while (true)
        {
            await _assigned.PauseAsync(failures > 0 ? ExponentialBackoff.After(failures, InitialBackoff, MaxBackoff) : UntilKeyExpires(), stopping);
            if (stopping.IsCancellationRequested)
                return;
            try
            {
                if (group.IsLeader)
                    await requests.RunAsync(LeadAsync, stopping);
                else if (configs is KafkaConfigStore store)
                    await store.ReleaseWritePrivilegesAsync(stopping);
                failures = 0;
            }
            catch (Exception error)
            {
                if (stopping.IsCancellationRequested)
                    return;
                if (group.IsLeader)
                    HerderLogMessages.LeaderDutiesFailed(logger, error.Message);
                failures++;
            }
        }
    }

    private Task LeadAsync(CancellationToken cancellationToken) =>
        writer.AsLeaderAsync(
            "This worker is no longer the leader.",
            "maintain the config topic",
            async () =>
            {
                if (leader.Signing is { } signing && !IsUsable(configs.State.SessionKey, signing))
                {
                    var key = new SessionKey(
                        Hmac.NewKey(signing.KeyAlgorithm, signing.KeyBits),
                        signing.KeyAlgorithm,
                        time.GetUtcNow().ToUnixTimeMilliseconds()
                    );
                    await configs.PutSessionKeyAsync(key, cancellationToken);
                    CoordinatorLogMessages.SessionKeyWritten(logger, signing.KeyAlgorithm);
                }

                // Compaction keeps the last record of each task indefinitely, with any secret in it, unless a tombstone follows.
                if (configs is KafkaConfigStore store)
                    await store.RepairTaskRecordsAsync(cancellationToken);
            },
            cancellationToken
        );

    private bool IsUsable(SessionKey? key, SigningOptions signing) =>
        key is not null
        && key.Algorithm == signing.KeyAlgorithm
        && key.Key.Length == Hmac.KeyBytes(signing.KeyAlgorithm, signing.KeyBits)
        && RemainingMs(key, signing) > 0;

    private TimeSpan UntilKeyExpires() =>
        group.IsLeader && leader.Signing is { } signing && configs.State.SessionKey is { } key
            ? TimeSpan.FromMilliseconds(Math.Clamp(RemainingMs(key, signing), 1, MaxInterval.TotalMilliseconds))
            : Timeout.InfiniteTimeSpan;

    private double RemainingMs(SessionKey key, SigningOptions signing) =>
        signing.KeyLifetime > TimeSpan.Zero
            ? key.CreatedMs + signing.KeyLifetime.TotalMilliseconds - time.GetUtcNow().ToUnixTimeMilliseconds()
            : double.PositiveInfinity;
}
