namespace Barnabas.Connect.Data;

/// <summary>Compares Connect values by content, including byte arrays, lists and maps.</summary>
public sealed class ConnectValueComparer : IEqualityComparer<object?>
{
    private ConnectValueComparer() { }

    /// <summary>The singleton instance.</summary>
    public static ConnectValueComparer Instance { get; } = new();

    /// <inheritdoc/>
    public new bool Equals(object? x, object? y) => ConnectValues.AreEqual(x, y);

    /// <inheritdoc/>
    public int GetHashCode(object? obj) =>
        obj switch
        {
            null => 0,
            byte[] bytes => bytes.Length,
            IReadOnlyList<object?> list => list.Count,
            IReadOnlyDictionary<object, object?> map => map.Count,
            _ => obj.GetHashCode(),
        };
}
