namespace Barnabas.Server;

/// <summary>The thread settings of a process whose request handlers or Connect plugins may block.</summary>
internal static class ProcessThreading
{
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";
    private const int SpareThreads = 256;

    /// <summary>
    /// Keeps continuations off .NET's socket polling threads, even if the user enabled inline completions. The setting applies to all sockets, and .NET reads
    /// it once: this must be called before the process creates its first socket.
    /// </summary>
    public static void DisableInlineCompletions() => Environment.SetEnvironmentVariable(InlineCompletions, null);

    /// <summary>
    /// Raises the thread pool's minimum thread count, so that blocked threads are replaced immediately. By default, the pool adds only one or two threads per
    /// second. The extra threads are created on demand.
    /// </summary>
    public static void ReservePoolThreads()
    {
        ThreadPool.GetMinThreads(out var workers, out var completionPorts);
        _ = ThreadPool.SetMinThreads(Math.Max(workers, Environment.ProcessorCount + SpareThreads), completionPorts);
    }
}
