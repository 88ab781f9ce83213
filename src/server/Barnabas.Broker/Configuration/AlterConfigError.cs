using Barnabas.Protocol;

namespace Barnabas.Broker.Configuration;

/// <summary>The result for a config resource that is handled locally, without the controller.</summary>
/// <param name="Type">The resource's type.</param>
/// <param name="Name">The resource's name.</param>
/// <param name="Error">The error code, or NONE.</param>
/// <param name="Message">The error message.</param>
internal readonly record struct AlterConfigError(sbyte Type, string Name, ErrorCode Error, string? Message)
{
    /// <summary>Removes the rejected resources from a request and returns their errors.</summary>
    /// <param name="resources">The request's resources.</param>
    /// <param name="idOf">Returns the type and name of a resource.</param>
    /// <param name="validate">Throws a <see cref="KafkaException"/> to reject a resource.</param>
    public static List<AlterConfigError> RemoveRejected<T>(List<T> resources, Func<T, (sbyte Type, string Name)> idOf, Action<T> validate)
    {
        var rejected = new List<AlterConfigError>();
        resources.RemoveAll(resource =>
        {
            try
            {
                validate(resource);
                return false;
            }
            catch (KafkaException e)
            {
                var (type, name) = idOf(resource);
                rejected.Add(new(type, name, e.ErrorCode, e.Message));
                return true;
            }
        });
        return rejected;
    }
}
