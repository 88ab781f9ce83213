using System.Runtime.InteropServices;
using Barnabas.Cli.Framework;
using Barnabas.Cli.Verbs.Server.Connect;
using Barnabas.Server;
using Barnabas.Server.Jvm;
using Barnabas.Server.Memory;
using Barnabas.WorkerHost;

HeapLimit.Apply(Environment.GetEnvironmentVariable("DOTNET_GCHeapHardLimit"));
var isServer = ServerCommands.Matches(args);
if (isServer)
    ServerGarbageCollector.Select(static () => Console.Error);
JvmOptions.Parse(args.Length > 0 ? args[0] : "", Environment.GetEnvironmentVariable, File.ReadAllText).ApplyToProcess();

// A signal requests a graceful stop, and a second Ctrl+C terminates the process. As in Kafka, repeated SIGTERMs are harmless: a node can receive one from both
// "barnabas stop" and its parent "start --nodes" process.
using var stop = new CancellationTokenSource();
var isInterrupted = false;
void Handle(PosixSignalContext signal)
{
    signal.Cancel = signal.Signal != PosixSignal.SIGINT || !Interlocked.Exchange(ref isInterrupted, true);
    stop.Cancel();
}

using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Handle);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Handle);

// Under nohup, the runtime leaves SIGHUP ignored. A tool must exit immediately, or it could commit offsets of records that it can no longer print.
using var hangup = isServer ? PosixSignalRegistration.Create(PosixSignal.SIGHUP, Handle) : null;
var context = VerbContext.OfProcess(stop.Token);
int exitCode;
using (RunningNodes.Register(context, args, stop.Cancel, context.Error))
    exitCode = await VerbRunner.RunAsync(context, args);
if (PluginFailures.HostsPlugins)
    Environment.Exit(exitCode);
return exitCode;
