namespace Barnabas.Server.Memory;

/// <summary>Memory and CPU usage of this process.</summary>
internal interface IProcessMemory
{
    /// <summary>Total bytes allocated on the managed heap since process start.</summary>
    long AllocatedBytes { get; }

    /// <summary>Total CPU time of the process.</summary>
    TimeSpan ProcessorTime { get; }

    /// <summary>The resident set size, in bytes.</summary>
    long ResidentBytes { get; }

    /// <summary>Runs a full GC and returns free pages to the OS. Pauses all threads for several milliseconds.</summary>
    void Trim();
}
