namespace Barnabas.Server;

/// <summary>A failure of a command or a node. The process prints the one-line message on standard error and exits with code 1.</summary>
internal class HostException(string message, Exception? cause = null) : Exception(message, cause);
