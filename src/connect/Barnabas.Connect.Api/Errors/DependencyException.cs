namespace Barnabas.Connect.Errors;

/// <summary>
/// A failure of a service that a converter depends on. The record is not at fault, so <c>errors.tolerance</c> never skips it: the worker retries a
/// transient failure until the task stops, and otherwise fails the task.
/// </summary>
internal sealed class DependencyException(Exception cause, bool isTransient) : ConnectException(cause.Message, cause)
{
    public bool IsTransient => isTransient;
}
