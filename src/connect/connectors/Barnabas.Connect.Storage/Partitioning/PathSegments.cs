using System.Buffers;
using System.Text;
using Barnabas.Connect.Data;

namespace Barnabas.Connect.Storage.Partitioning;

/// <summary>Turns untrusted text into a single path segment, with the percent-encoding that Hive, Spark and pyarrow decode.</summary>
internal static class PathSegments
{
    public const int MaxBytes = 255;

    private static readonly SearchValues<char> Reserved = SearchValues.Create(
        "\"#%'*/:=?\\{[]^\u007F" + string.Concat(Enumerable.Range(0, ' ').Select(code => (char)code))
    );

    public static string Escape(string text)
    {
        if (text is "." or "..")
            return text.Replace(".", "%2E", StringComparison.Ordinal);
        return text.AsSpan().ContainsAny(Reserved) ? string.Concat(text.Select(c => Reserved.Contains(c) ? $"%{(int)c:X2}" : c.ToString())) : text;
    }

    /// <exception cref="DataException">File systems do not allow a name of this length.</exception>
    public static string CheckLength(string segment) =>
        segment.Length > 0 && Encoding.UTF8.GetByteCount(segment) <= MaxBytes
            ? segment
            : throw new DataException(
                $"A directory name must have 1 to {MaxBytes} bytes, but this one starts with '{segment[..Math.Min(segment.Length, 40)]}'."
            );

    /// <summary>Whether a configured path stays below its root.</summary>
    public static bool IsSafe(string path) => !path.Split('/').Any(segment => segment is "." or "..") && !path.Any(c => char.IsControl(c) || c == '\\');
}
