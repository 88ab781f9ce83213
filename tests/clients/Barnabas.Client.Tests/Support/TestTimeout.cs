namespace Barnabas.Client.Tests.Support;

/// <summary>Bounds every wait of a test, so that a bug fails instead of hanging.</summary>
internal static class TestTimeout
{
    // Waits normally complete almost immediately. The margin is for busy machines.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(2);

    /// <summary>A token that is cancelled after two minutes.</summary>
    public static CancellationToken Token => new CancellationTokenSource(WaitTimeout).Token;
}
