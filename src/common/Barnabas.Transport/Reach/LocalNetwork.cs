using System.Net;
using System.Net.NetworkInformation;
using Barnabas.Transport.Sockets;

namespace Barnabas.Transport.Reach;

/// <summary>The network of the machine or container in which a process runs. Immutable.</summary>
/// <param name="ListAddresses">Returns the current addresses of all interfaces.</param>
/// <param name="ResolveAsync">Returns the addresses of a host, or throws <see cref="TransportException"/>.</param>
internal sealed record LocalNetwork(Func<IReadOnlyList<InterfaceAddress>> ListAddresses, Func<string, Task<IPAddress[]>> ResolveAsync)
{
    /// <summary>The variable that the Barnabas image sets to <c>true</c>.</summary>
    public const string ImageVariable = "BARNABAS_IN_CONTAINER";

    public static LocalNetwork OfProcess { get; } = Detect();

    /// <summary>Whether the process runs in a container, which its own machine reaches through the container's subnets.</summary>
    public bool IsContainer { get; init; }

    /// <summary>Whether that container is the Barnabas image. There, <c>localhost</c> means the host, and the published ports decide who can connect.</summary>
    public bool IsImage { get; init; }

    private static LocalNetwork Detect()
    {
        var isImage = Environment.GetEnvironmentVariable(ImageVariable) == "true";
        return new(ReadInterfaces, host => HostNames.OfSystem.ResolveAsync(host, CancellationToken.None).AsTask())
        {
            IsImage = isImage,
            IsContainer = isImage || (OperatingSystem.IsLinux() && (File.Exists("/.dockerenv") || File.Exists("/run/.containerenv"))),
        };
    }

    private static IReadOnlyList<InterfaceAddress> ReadInterfaces() =>
        [
            .. from network in NetworkInterface.GetAllNetworkInterfaces()
            from unicast in network.GetIPProperties().UnicastAddresses
            select new InterfaceAddress(unicast.Address, unicast.PrefixLength),
        ];
}

/// <summary>An address of a network interface, and the prefix length of its subnet.</summary>
internal readonly record struct InterfaceAddress(IPAddress Address, int PrefixLength);
