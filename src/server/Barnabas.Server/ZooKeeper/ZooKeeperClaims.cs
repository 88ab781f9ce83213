using Barnabas.Storage;

namespace Barnabas.Server.ZooKeeper;

/// <summary>
/// Records which cluster a ZooKeeper stand-in serves: the brokers of one chroot, or one secured broker that runs its own controller. The first claim is
/// stored and different ones are rejected, so that clusters are never merged or split silently. It detects mistakes and is not access control. Thread-safe.
/// </summary>
/// <param name="disk">The file system.</param>
/// <param name="directory">ZooKeeper's dataDir.</param>
/// <param name="hasController">False if the stand-in runs no controller, because ZooKeeper was configured to require authentication.</param>
internal sealed class ZooKeeperClaims(IDisk disk, string directory, bool hasController)
{
    public const string Accepted = "accepted";
    public const string Rejected = "rejected: ";

    private const string SharedPrefix = "chroot /";

    private const string SecurityAdvice = "Replace zookeeper.connect with KRaft settings";

    private readonly Lock _lock = new();
    private readonly string _path = Path.GetFullPath(Path.Combine(directory, "barnabas.claim"));

    /// <summary>Whether the stand-in's controller holds the cluster's metadata, or will when a broker connects.</summary>
    public bool HoldsMetadata => hasController && (!disk.FileExists(_path) || IsShared(disk.ReadAllText(_path)));

    public static string Exclusive(int brokerId) => $"the secured broker {brokerId}";

    public static string Shared(string connect) => SharedPrefix + connect.Split('/', 2).ElementAtOrDefault(1)?.Split(',')[0].Trim().TrimEnd('/');

    /// <returns><see cref="Accepted"/>, or <see cref="Rejected"/> followed by the reason.</returns>
    public string Claim(string claim)
    {
        if (!hasController && IsShared(claim))
            return $"{Rejected}it runs no controller, because ZooKeeper's authentication cannot be carried over. {SecurityAdvice}";
        try
        {
            var first = ReadOrStore(claim);
            if (first == claim)
                return Accepted;
            var advice = IsShared(first) && IsShared(claim) ? "Run one ZooKeeper service for each chroot" : SecurityAdvice;
            return $"{Rejected}it already serves {first}, so it cannot serve {claim}. {advice}. To start over, delete {_path} on that server";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return Rejected + error.Message;
        }
    }

    private string ReadOrStore(string claim)
    {
        lock (_lock)
        {
            if (disk.FileExists(_path))
                return disk.ReadAllText(_path);
            disk.CreateDurableDirectory(Path.GetDirectoryName(_path)!);
            disk.WriteAtomically(_path, claim);
            return claim;
        }
    }

    private static bool IsShared(string claim) => claim.StartsWith(SharedPrefix, StringComparison.Ordinal);
}
