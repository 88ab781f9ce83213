using Barnabas.Cli.Framework.Options;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>Declares the options that select the target of an offset reset.</summary>
internal sealed class ResetScenarios(OptionParser parser, OptionSpec group)
{
    public OptionSpec Group => group;

    public OptionSpec ToOffset { get; } = parser.Value("to-offset", "Long: offset", "Reset to an offset.");

    public OptionSpec FromFile { get; } = parser.Value("from-file", "String: path to CSV file", "Reset to the offsets of a CSV file.");

    public OptionSpec ToDatetime { get; } = parser.Value("to-datetime", "String: datetime", "Reset to a time: YYYY-MM-DDThh:mm:ss.sss.");

    public OptionSpec ByDuration { get; } = parser.Value("by-duration", "String: duration", "Reset to a time before now: PnDTnHnMnS.");

    public OptionSpec ToEarliest { get; } = parser.Flag("to-earliest", "Reset to the earliest offsets.");

    public OptionSpec ToLatest { get; } = parser.Flag("to-latest", "Reset to the latest offsets.");

    public OptionSpec ToCurrent { get; } = parser.Flag("to-current", "Reset to the offsets that are committed.");

    public OptionSpec ShiftBy { get; } = parser.Value("shift-by", "Long: number-of-offsets", "Shift the offsets by this amount, which may be negative.");

    private OptionSpec[] All => [ToOffset, ShiftBy, ToDatetime, ByDuration, ToEarliest, ToLatest, ToCurrent, FromFile];

    /// <exception cref="OptionException">More than one scenario is selected.</exception>
    public void ForbidMultiple(OptionSet options)
    {
        foreach (var scenario in All)
            options.Forbid(scenario, All);
    }

    /// <exception cref="OptionException">No scenario is selected.</exception>
    public void RequireAny(OptionSet options, OptionSpec action)
    {
        if (!All.Any(options.Has))
            throw new OptionException($"Option '{action}' requires one of the following scenarios: [{string.Join<OptionSpec>(", ", All)}]");
    }
}
