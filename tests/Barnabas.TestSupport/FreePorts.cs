using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Barnabas.Tests.Support;

/// <summary>
/// Allocates ports for processes that tests start. The ports are below the ephemeral range and above those of Apache Kafka's suites. Each test process claims
/// separate ranges and allocates a port only once, so nothing takes the port of a server that is starting or that a test has stopped.
/// </summary>
public static class FreePorts
{
    private const int First = 28_000;
    private const int RangeSize = 100;
    private const int Ranges = 47;
    private static readonly Lock s_gate = new();
    private static readonly List<FileStream> s_claims = [];
    private static int s_next;
    private static int s_end;

    /// <summary>Returns a currently free port whose successor is also free, for Apache Kafka's controller.</summary>
    /// <param name="pairs">The number of consecutive port pairs.</param>
    public static int Next(int pairs = 1)
    {
        var count = 2 * pairs;
        lock (s_gate)
        {
            while (true)
            {
                if (s_next + count > s_end)
                {
                    s_next = ClaimRange();
                    s_end = s_next + RangeSize;
                }
                var port = s_next;
                s_next += count;
                if (Enumerable.Range(port, count).All(IsFree))
                    return port;
            }
        }
    }

    /// <summary>
    /// Returns the <c>--port</c> of <c>barnabas start --nodes</c>, for up to four nodes. The controllers listen 10,000 above the brokers, so they get the
    /// allocated ports and stay out of the ephemeral range.
    /// </summary>
    public static int NextLocalCluster() => Next(pairs: 2) - 10_000;

    // Returns the first port of the range. The file lock is released when the process exits.
    private static int ClaimRange()
    {
        var folder = Directory.CreateDirectory(Path.Combine(Path.GetTempPath(), "barnabas-test-ports")).FullName;
        for (var first = First; first < First + (Ranges * RangeSize); first += RangeSize)
        {
            try
            {
                var path = Path.Combine(folder, first.ToString(CultureInfo.InvariantCulture));
                s_claims.Add(new FileStream(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
                return first;
            }
            catch (IOException)
            {
                // The range is already claimed, by this process or another.
            }
        }

        throw new InvalidOperationException($"All {Ranges} port ranges are in use, {s_claims.Count} of them by this process.");
    }

    private static bool IsFree(int port)
    {
        try
        {
            using var listener = new TcpListener(IPAddress.Loopback, port);
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
