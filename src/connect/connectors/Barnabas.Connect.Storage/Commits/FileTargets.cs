using System.Text;
using Barnabas.Connect.Storage.Settings;
using Barnabas.ObjectStores;

namespace Barnabas.Connect.Storage.Commits;

/// <summary>Publishes a file without destroying data. An existing file is replaced only if its content is a prefix of the new file's content.</summary>
internal static class FileTargets
{
    private const int ComparedChunkBytes = 1 << 20;

    /// <summary>Moves a staged file to its target. Can be repeated, also concurrently.</summary>
    /// <returns>False if another file has or has reserved the target.</returns>
    public static async Task<bool> TryPublishAsync(IFileStore store, FileLayout layout, string source, string target, CancellationToken cancellationToken)
    {
        if (await store.TryMoveAsync(source, target, layout.ReservationFile(target), cancellationToken))
            return true;
        if (await store.SizeAsync(source, cancellationToken) is not { } size)
            return true;
        var existing = await store.SizeAsync(target, cancellationToken);

        // The comparison also fails if another task completes this move meanwhile.
        if (existing is null || existing > size || !await StartEquallyAsync(store, source, target, existing.Value, cancellationToken))
            return await store.SizeAsync(source, cancellationToken) is null;

        // An equal file is usually the result of an interrupted move.
        if (existing == size)
        {
            await store.DeleteAsync(source, cancellationToken);
            return true;
        }
        // A replacement is unconditional, so only the writer that creates this lock may replace this version of the file.
        var (replacement, owner) = (layout.ReservationFile($"{target}/{existing}"), Encoding.UTF8.GetBytes(source));
        if (
            !await store.TryCreateAsync(replacement, owner, cancellationToken)
            && !(await store.ReadAsync(replacement, cancellationToken) ?? []).SequenceEqual(owner)
        )
            return false;
        await store.MoveAsync(source, target, cancellationToken);
        return true;
    }

    private static async Task<bool> StartEquallyAsync(IFileStore store, string first, string second, long length, CancellationToken cancellationToken)
    {
        for (long offset = 0; offset < length; offset += ComparedChunkBytes)
        {
            var count = (int)Math.Min(ComparedChunkBytes, length - offset);
            var left = await store.ReadRangeAsync(first, offset, count, cancellationToken);
            var right = await store.ReadRangeAsync(second, offset, count, cancellationToken);
            if (left is null || right is null || !left.AsSpan().SequenceEqual(right))
                return false;
        }

        return true;
    }
}
