namespace Barnabas.Fms.Machinery;

/// <summary>A pipeline component failed to start or recover. The message is meant for the user.</summary>
public sealed class FmsException(string message, Exception? inner = null) : Exception(message, inner);
