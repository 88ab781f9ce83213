namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>Runs a few random procedures in sequence. Each starts on a healthy cluster and can be followed by a node failure.</summary>
internal sealed class Operator(OperatorSession session)
{
    private readonly Func<OperatorSession, Task>[] _procedures =
    [
        NodeFailure.RunAsync,
        ClusterRestart.RunAsync,
        DiskReplacement.RunAsync,
        UnmountedDiskBoot.RunAsync,
        SlowDisk.RunAsync,
        Reassignment.RunAsync,
        Reassignment.RunAsync,
        ReplicationFactorReduction.RunAsync,
        TopicRecreation.RunAsync,
        ClockJump.RunAsync,
        AggressiveCleanup.RunAsync,
    ];

    internal async Task RunAsync()
    {
        var random = session.Random;
        await session.DelayAsync(TimeSpan.FromSeconds(1) + random.UpToSeconds(1));
        for (var remaining = random.Next(1, 4); remaining > 0; remaining--)
        {
            await RunAndCheckAsync(random.Pick(_procedures));
            if (random.OneIn(2) && FeatureUpgrade.IsPossible(session))
                await RunAndCheckAsync(FeatureUpgrade.RunAsync);
            if (random.OneIn(4))
                await RunAndCheckAsync(NodeFailure.RunAsync);
            await session.DelayAsync(random.UpToSeconds(1));
        }
        // Tombstones expire, which exposes any older value that a replica failed to remove.
        if (random.OneIn(2))
            await RunAndCheckAsync(ClockJump.RunAsync);
    }

    private async Task RunAndCheckAsync(Func<OperatorSession, Task> procedure)
    {
        await session.WaitUntilHealthyAsync();
        await procedure(session);
        await session.WaitUntilHealthyAsync();
        DurabilityInvariant.Check(session.Trial);
    }
}
