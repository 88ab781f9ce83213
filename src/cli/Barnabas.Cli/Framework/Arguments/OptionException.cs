namespace Barnabas.Cli.Framework.Arguments;

/// <summary>Reports invalid or conflicting options in one line, without the usage.</summary>
internal sealed class OptionException(string message) : VerbException(message);
