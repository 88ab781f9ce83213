using System.Globalization;
using System.Runtime.InteropServices;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Framework.Arguments;
using Barnabas.Client;
using Barnabas.Fms.Machinery;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Microsoft.Extensions.Logging;

namespace Barnabas.Cli.Verbs.Clients.Fms;

/// <summary>Shared helpers for the FMS commands.</summary>
internal static class FmsRun
{
    /// <summary>Creates the pipeline's environment from the command context.</summary>
    public static FmsContext CreateEnvironment(VerbContext context)
    {
        var status = new StatusLine(context);
        return new FmsContext
        {
            Launcher = RunningNodes.ChildLauncher(context),
            Terminate = processId => RunningNodes.StopChild(context, processId),
            Environment = ClientEnvironment.ForProgram(new ToolLoggerFactory(LevelOf, context.Error, context.Time)) with { Time = context.Time },
            Output = context.Out,
            IsTerminal = context.IsTerminal,
            ShowStatus = text =>
            {
                if (text is null)
                    status.Clear();
                else
                    status.Show(text);
            },
        };
    }

    // The pipeline reports outages itself. Client warnings would drown out those reports.
    private static LogLevel LevelOf(string logger) => logger.StartsWith("Barnabas.Client", StringComparison.Ordinal) ? LogLevel.Error : LogLevel.Warning;

    /// <summary>Converts pipeline failures to one-line errors.</summary>
    public static async Task<int> GuardAsync(Func<Task<int>> run)
    {
        try
        {
            return await run();
        }
        catch (Exception error) when (error is FmsException or InvalidDataException)
        {
            throw new VerbException(error.Message, error);
        }
    }

    /// <summary>Like <see cref="GuardAsync"/>, but also stops on SIGHUP so that closing the terminal does not orphan child processes.</summary>
    public static Task<int> GuardProcessesAsync(VerbContext context, Func<CancellationToken, Task<int>> run) =>
        GuardAsync(async () =>
        {
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.Stop);
            using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal =>
            {
                signal.Cancel = true;
                stop.Cancel();
            });
            return await run(stop.Token);
        });

    /// <summary>Parses an integer option and checks its range.</summary>
    /// <exception cref="OptionException">The value is not an integer or is out of range.</exception>
    public static int Number(ArgumentSet options, Argument option, int minimum, int maximum)
    {
        var value = options.IntOf(option);
        return value >= minimum && value <= maximum
            ? value
            : throw new OptionException(
                $"Invalid value for {option.Names[0]}: "
                    + $"it must be from {minimum.ToString(CultureInfo.InvariantCulture)} to {maximum.ToString(CultureInfo.InvariantCulture)}."
            );
    }

    /// <summary>Adds the connection options, and returns the function that reads them.</summary>
    public static Func<ArgumentSet, FmsConnection> Connection(ArgumentParser parser)
    {
        var servers = parser.Value("--bootstrap-server", "The brokers, as HOST1:PORT1,HOST2:PORT2.", defaultValue: "localhost:9092", metavar: "HOST:PORT");
        var config = parser.Value("--command-config", "Client properties, such as security settings.", metavar: "FILE");
        return options =>
        {
            var properties = ToolClients.LoadClientProperties(options.ValueOf(config));
            if (options.Has(servers) || !properties.ContainsKey("bootstrap.servers"))
                properties["bootstrap.servers"] = options.Required(servers);
            return new(LoginFile.Complete(properties));
        };
    }
}
