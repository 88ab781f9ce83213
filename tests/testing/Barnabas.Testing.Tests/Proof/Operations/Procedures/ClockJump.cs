namespace Barnabas.Testing.Tests.Proof.Operations;

/// <summary>
/// Advances all wall clocks by hours or weeks while every replica is in sync. Segments roll, records and tombstones expire, and the internal topics
/// are compacted, without the cost of simulating the idle time.
/// </summary>
internal static class ClockJump
{
    private static readonly TimeSpan CleanupTime = TimeSpan.FromSeconds(1.5);

    internal static async Task RunAsync(OperatorSession session)
    {
        var jump = TimeSpan.FromHours(session.Random.Pick(2, 30, 30, 8 * 24, 21 * 24));
        session.Log($"advance all clocks by {jump}");
        session.Trial.World.SkippedTime += jump;
        await session.DelayAsync(CleanupTime);
    }
}
