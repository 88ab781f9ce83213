namespace Barnabas.Server;

/// <summary>A failure to configure, run or stop a node. The process prints the one-line message on standard error and exits with code 1.</summary>
internal sealed class HostException(string message, Exception? cause = null) : Exception(message, cause);
