using Barnabas.Cli.Framework.Arguments;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>Declares the options that select the target of an offset reset.</summary>
internal sealed class ResetScenarios(ArgumentParser parser, Argument group)
{
    public Argument Group => group;

    public Argument ToOffset { get; } = parser.Value("--to-offset", "Reset to an offset.", metavar: "N");

    public Argument FromFile { get; } = parser.Value("--from-file", "Reset to the offsets of a CSV file.", metavar: "FILE");

    public Argument ToDatetime { get; } = parser.Value("--to-datetime", "Reset to a time: YYYY-MM-DDThh:mm:ss.sss.", metavar: "TIME");

    public Argument ByDuration { get; } = parser.Value("--by-duration", "Reset to a time before now: PnDTnHnMnS.", metavar: "DURATION");

    public Argument ToEarliest { get; } = parser.Flag("--to-earliest", "Reset to the earliest offsets.");

    public Argument ToLatest { get; } = parser.Flag("--to-latest", "Reset to the latest offsets.");

    public Argument ToCurrent { get; } = parser.Flag("--to-current", "Reset to the offsets that are committed.");

    public Argument ShiftBy { get; } = parser.Value("--shift-by", "Shift the offsets by this amount, which may be negative.", metavar: "N");

    private Argument[] All => [ToOffset, ShiftBy, ToDatetime, ByDuration, ToEarliest, ToLatest, ToCurrent, FromFile];

    /// <exception cref="OptionException">More than one scenario is selected.</exception>
    public void ForbidMultiple(ArgumentSet options)
    {
        foreach (var scenario in All)
            options.Forbid(scenario, All);
    }

    /// <exception cref="OptionException">No scenario is selected.</exception>
    public void RequireAny(ArgumentSet options, Argument action)
    {
        if (!All.Any(options.Has))
            throw new OptionException($"Option '{action}' requires one of the following scenarios: [{string.Join<Argument>(", ", All)}]");
    }
}
