namespace Barnabas.Operations;

/// <summary>A change of the cluster cannot continue. The message names the cause and the remedy.</summary>
internal sealed class OperationException(string message) : Exception(message);
