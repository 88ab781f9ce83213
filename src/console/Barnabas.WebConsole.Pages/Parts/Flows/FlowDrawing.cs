using System.Globalization;
using Barnabas.WebConsole.Contracts;

namespace Barnabas.WebConsole.Pages.Parts.Flows;

/// <summary>Lays out the data flow diagram: a box for each node and a line for each edge.</summary>
internal sealed class FlowDrawing
{
    public const int BoxWidth = 200;
    public const int BoxHeight = 44;

    private const int Gap = 110;
    private const int RowHeight = 58;
    private const int LongestName = 22;

    // The animation duration, in seconds. Faster dots would blur.
    private const double Slowest = 4;
    private const double Quickest = 1.2;

    private static readonly FlowKind[][] Columns =
    [
        [FlowKind.Origin],
        [FlowKind.Producer, FlowKind.Unidentified, FlowKind.Source],
        [FlowKind.Topic],
        [FlowKind.Group, FlowKind.Sink],
        [FlowKind.Target],
    ];

    private readonly Dictionary<string, FlowBox> _boxes = new(StringComparer.Ordinal);

    public FlowDrawing(Flow flow)
    {
        var columns = Columns.Select(kinds => flow.Places.Where(place => kinds.Contains(place.Kind)).ToList()).Where(places => places.Count > 0).ToList();
        Width = Math.Max(1, columns.Count) * (BoxWidth + Gap) - Gap + 4;
        Height = Math.Max(1, columns.Select(places => places.Count).DefaultIfEmpty().Max()) * RowHeight;
        for (var column = 0; column < columns.Count; column++)
        {
            for (var row = 0; row < columns[column].Count; row++)
                _boxes[columns[column][row].Id] = new FlowBox(
                    columns[column][row],
                    2 + column * (BoxWidth + Gap),
                    (int)((row + 0.5) * Height / columns[column].Count) - BoxHeight / 2
                );
        }
        Lines =
        [
            .. flow
                .Streams.Where(stream => _boxes.ContainsKey(stream.From) && _boxes.ContainsKey(stream.To))
                .Select(stream => LineOf(stream, _boxes[stream.From], _boxes[stream.To])),
        ];
    }

    public int Width { get; }

    public int Height { get; }

    public IEnumerable<FlowBox> Boxes => _boxes.Values;

    public IReadOnlyList<FlowLine> Lines { get; }

    // Shorten in the middle, because long file and internal topic names differ at the end.
    public static string Short(string name) => name.Length <= LongestName ? name : $"{name[..(LongestName / 2 - 1)]}…{name[^(LongestName / 2)..]}";

    // Quantize the rate, so that the animation does not change with every sample.
    private static FlowLine LineOf(FlowStream stream, FlowBox from, FlowBox to)
    {
        var (x1, y1, x2, y2) = (from.X + BoxWidth, from.Y + BoxHeight / 2, to.X, to.Y + BoxHeight / 2);
        var middle = (x1 + x2) / 2;
        var size = stream.PerSecond <= 0 ? 0 : Math.Clamp((int)Math.Log10(stream.PerSecond * 10), 1, 6);
        return new FlowLine(
            $"{stream.From}>{stream.To}",
            $"M{x1},{y1} C{middle},{y1} {middle},{y2} {x2},{y2}",
            1 + size,
            (Slowest - (Slowest - Quickest) * size / 6).ToString("0.0", CultureInfo.InvariantCulture) + "s",
            size
        );
    }
}

/// <summary>A node in the diagram.</summary>
internal sealed record FlowBox(FlowPlace Place, int X, int Y);

/// <summary>An edge in the diagram.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Path">The SVG path.</param>
/// <param name="Width">The stroke width.</param>
/// <param name="Time">The animation duration of a dot.</param>
/// <param name="Dots">The number of animated dots, or 0 if there is no traffic.</param>
internal sealed record FlowLine(string Id, string Path, int Width, string Time, int Dots);
