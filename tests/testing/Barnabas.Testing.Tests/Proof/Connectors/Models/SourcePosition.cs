using System.Globalization;

namespace Barnabas.Testing.Tests.Proof.Connectors;

/// <summary>The source offset of the test source. A record's value is the position of its own row.</summary>
/// <param name="Pass">
/// Identifies one pass over a partition. A pass begins when an offset is altered or a task finds no offset, and tasks continue the pass of the offset
/// that they read. Duplicates and gaps are judged within a pass, which makes them independent of when an offset change took effect.
/// </param>
/// <param name="Next">The next row.</param>
/// <param name="IsAfterAbandonment">Whether the poll returned after its task was abandoned.</param>
internal sealed record SourcePosition(int Pass, int Next, bool IsAfterAbandonment = false)
{
    internal static SourcePosition Parse(IReadOnlyDictionary<string, object?> offset) => Parse((string)offset["position"]!);

    internal static SourcePosition Parse(string text)
    {
        var parts = text.Split(' ');
        return new(int.Parse(parts[1], CultureInfo.InvariantCulture), int.Parse(parts[3], CultureInfo.InvariantCulture), parts.Length > 4);
    }

    internal Dictionary<string, object?> ToOffset() => new() { ["position"] = ToString() };

    public override string ToString() => $"pass {Pass} row {Next}{(IsAfterAbandonment ? " abandoned" : "")}";
}
