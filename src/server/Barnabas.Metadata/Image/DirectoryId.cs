using Barnabas.Protocol;

namespace Barnabas.Metadata.Image;

/// <summary>The reserved log directory ids (KIP-858).</summary>
public static class DirectoryId
{
    /// <summary>The replica was created before directories were tracked.</summary>
    public static readonly Uuid Migrating = new(0, 0);

    /// <summary>The replica has no directory yet; the broker will choose one.</summary>
    public static readonly Uuid Unassigned = new(0, 1);

    /// <summary>
    /// The replica's directory is offline. Early Barnabas versions mistakenly wrote this value instead of <see cref="Migrating"/>; the broker corrects
    /// those assignments.
    /// </summary>
    public static readonly Uuid Lost = new(0, 2);

    /// <summary>Whether the id is one of the first 100 ids, which are reserved.</summary>
    public static bool IsReserved(Uuid id) => id.High == 0 && id.Low is >= 0 and < 100;

    internal static Uuid[] OrMigrating(List<Uuid>? directories, int replicas)
    {
        if (directories is { Count: > 0 })
            return SharedArrays<Uuid>.Of(directories);
        return SharedArrays<Uuid>.Of([.. Enumerable.Repeat(Migrating, replicas)]);
    }
}
