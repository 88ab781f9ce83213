namespace Barnabas.Tiering.Ownership;

/// <summary>The tiering settings of a topic in a metadata image.</summary>
/// <param name="IsEnabled"><c>remote.storage.enable</c>.</param>
/// <param name="DeletesOnDisable"><c>remote.log.delete.on.disable</c>.</param>
/// <param name="ImageOffset">The last offset of the image.</param>
/// <param name="DisabledOffset">The offset of the last replayed record that disables tiering, or -1.</param>
/// <param name="SnapshotOffset">The last offset whose record was not replayed, or -1.</param>
internal readonly record struct TieringSettings(bool IsEnabled, bool DeletesOnDisable, long ImageOffset, long DisabledOffset, long SnapshotOffset);

/// <summary>
/// A broker's knowledge that a topic is tiered. Only a later disabling ends it. Settings that lack tiering without one come from older metadata, and suspend
/// the topic. Performs no I/O.
/// </summary>
/// <param name="Offset">A metadata offset at which the topic was tiered, or at which it was suspended.</param>
/// <param name="IsSuspended">Whether the remote records stay readable, and nothing is uploaded or expires, until an operator decides.</param>
internal sealed record TieringHistory(long Offset, bool IsSuspended)
{
    /// <returns>Null if the topic is not tiered.</returns>
    public static TieringHistory? Update(TieringHistory? known, TieringSettings settings)
    {
        if (settings.IsEnabled)
            return new(settings.ImageOffset, IsSuspended: false);
        if (known is null)
            return null;
        var isDisabled = known.IsSuspended
            ? settings.DeletesOnDisable && settings.DisabledOffset > known.Offset
            : settings.DisabledOffset > known.Offset || (settings.DeletesOnDisable && settings.SnapshotOffset > known.Offset);
        if (isDisabled)
            return null;
        return known.IsSuspended && known.Offset <= settings.ImageOffset ? known : new(settings.ImageOffset, IsSuspended: true);
    }
}
