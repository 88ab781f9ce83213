using System.Runtime.InteropServices;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Server;
using Barnabas.Server.Jvm;

JvmOptions.Parse(args.Length > 0 ? args[0] : "", Environment.GetEnvironmentVariable, File.ReadAllText).ApplyToProcess();

// A signal requests a graceful stop, and a second Ctrl+C terminates the process. As in Kafka, repeated SIGTERMs are harmless: a node can receive one from both
// "barnabas stop" and its parent "start --nodes" process.
using var stop = new CancellationTokenSource();
var isInterrupted = false;
void Handle(PosixSignalContext signal)
{
    signal.Cancel = signal.Signal == PosixSignal.SIGTERM || !Interlocked.Exchange(ref isInterrupted, true);
    stop.Cancel();
}

using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Handle);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Handle);
var context = VerbContext.OfProcess(stop.Token);
int exitCode;
using (RunningNodes.Register(context, args, stop.Cancel, context.Error))
    exitCode = await VerbRunner.RunAsync(context, args);
if (PluginFailures.HostsPlugins)
    Environment.Exit(exitCode);
return exitCode;
