using System.Net;
using System.Runtime.CompilerServices;

namespace Barnabas.Configuration.Brokers;

/// <summary>The local host name, which is advertised for listeners without a host.</summary>
public static class LocalHost
{
    private const string KernelName = "/proc/sys/kernel/hostname";

    /// <summary>The host name, including the domain if the system has one. Avoids the DNS resolver on Linux, because loading it slows startup.</summary>
    public static string Name => OperatingSystem.IsLinux() ? File.ReadAllText(KernelName).Trim() : ResolverName();

    // A separate method, because referencing the resolver loads its assembly.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private static string ResolverName() => Dns.GetHostName();
}
