using Microsoft.Extensions.Options;

namespace Barnabas.Hosting.Lifecycle;

/// <summary>Reports a permanent failure to the process's supervisor. The Generic Host logs it and stops, but would exit with code 0. Thread-safe.</summary>
internal sealed class HostFailures(IOptions<BarnabasHostOptions> options)
{
    /// <summary>Keeps an exit code that the application has set.</summary>
    public void Report()
    {
        if (options.Value.SetExitCodeOnFailure && Environment.ExitCode == 0)
            Environment.ExitCode = 1;
    }
}
