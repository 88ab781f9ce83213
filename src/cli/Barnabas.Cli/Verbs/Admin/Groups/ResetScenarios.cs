using Barnabas.Cli.Framework.Options;

namespace Barnabas.Cli.Verbs.Admin.Groups;

/// <summary>The options that select the target of an offset reset.</summary>
internal sealed record ResetScenarios(
    OptionSpec Group,
    OptionSpec ToOffset,
    OptionSpec ShiftBy,
    OptionSpec ToDatetime,
    OptionSpec ByDuration,
    OptionSpec ToEarliest,
    OptionSpec ToLatest,
    OptionSpec ToCurrent,
    OptionSpec FromFile
)
{
    /// <summary>The mutually exclusive reset options.</summary>
    public OptionSpec[] All => [ToOffset, ShiftBy, ToDatetime, ByDuration, ToEarliest, ToLatest, ToCurrent, FromFile];
}
