namespace Barnabas.Cli.Framework;

/// <summary>Base class for CLI commands. Each invocation uses a new instance; <see cref="RunAsync"/> returns the exit code.</summary>
internal abstract class Verb
{
    /// <summary>Runs the tool.</summary>
    /// <exception cref="VerbException">A user error or another failure that is reported in one line.</exception>
    public abstract Task<int> RunAsync(VerbContext context, IReadOnlyList<string> arguments);
}
