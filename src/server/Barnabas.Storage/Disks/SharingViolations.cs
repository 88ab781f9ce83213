namespace Barnabas.Storage.Disks;

/// <summary>
/// Retries operations that Windows rejects while a file is in use. The storage layer closes its files first, but a handle stays open until a read in
/// flight has completed, and virus scanners and indexers open files briefly.
/// </summary>
internal static class SharingViolations
{
    private const int MaxWaitMs = 10_000;
    private const int MaxBackoffMs = 100;

    private const int AccessDenied = unchecked((int)0x80070005);
    private const int SharingViolation = unchecked((int)0x80070020);
    private const int DirectoryNotEmpty = unchecked((int)0x80070091);
    private const int DeletePending = unchecked((int)0x8007012F);
    private const int UserMappedFile = unchecked((int)0x800704C8);

#pragma warning disable RS0030 // Only the physical disk waits here, and Windows has no notification for a closed handle.
    public static void RetryOnWindows(Action operation)
    {
        if (OperatingSystem.IsWindows())
            Retry(operation, Thread.Sleep);
        else
            operation();
    }
#pragma warning restore RS0030

    internal static void Retry(Action operation, Action<int> sleepMs)
    {
        var waitedMs = 0;
        while (true)
        {
            try
            {
                operation();
                return;
            }
            catch (Exception e)
                when (waitedMs < MaxWaitMs && e.HResult is AccessDenied or SharingViolation or DirectoryNotEmpty or DeletePending or UserMappedFile)
            {
                var backoffMs = Math.Clamp(waitedMs, 1, MaxBackoffMs);
                sleepMs(backoffMs);
                waitedMs += backoffMs;
            }
        }
    }
}
