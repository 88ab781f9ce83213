using System.Reflection;
using Microsoft.Extensions.DependencyInjection;

namespace Barnabas.Hosting.Lifecycle;

/// <summary>A handler or middleware could not be created. No record is at fault.</summary>
internal sealed class ActivationException(Type type, Exception cause) : InvalidOperationException($"Failed to create {type}: {cause.Message}", cause);

/// <summary>Resolves handlers and middleware, and finds their unregistered dependencies at startup.</summary>
internal static class Dependencies
{
    /// <exception cref="ActivationException">The service or one of its dependencies could not be created.</exception>
    public static T Resolve<T>(IServiceProvider services)
        where T : notnull
    {
        try
        {
            return services.GetRequiredService<T>();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new ActivationException(typeof(T), error);
        }
    }

    /// <summary>Whether the container threw the exception, for example in a handler function that requested an unregistered service.</summary>
    public static bool IsContainerError(Exception error) =>
        error is InvalidOperationException && error.Source?.StartsWith("Microsoft.Extensions.DependencyInjection", StringComparison.Ordinal) is true;

    /// <summary>
    /// Checks the constructors of a service and of its dependencies. Constructors can have side effects, so the service is resolved only to confirm a
    /// suspicion.
    /// </summary>
    /// <exception cref="ActivationException">A dependency is not registered.</exception>
    public static void Require<T>(IServiceCollection registrations, IServiceProvider scope)
        where T : notnull
    {
        if (scope.GetService<IServiceProviderIsService>() is not { } known)
            return;
        HashSet<Type> visited = [];
        if (!IsResolvable(typeof(T)))
            _ = Resolve<T>(scope);

        bool IsResolvable(Type type)
        {
            if (!visited.Add(type))
                return true;
            var constructors = registrations.LastOrDefault(entry => !entry.IsKeyedService && entry.ServiceType == type)?.ImplementationType?.GetConstructors();
            // The container uses the longest constructor whose own parameters are registered.
            var chosen = constructors?.Select(static one => one.GetParameters()).Where(all => all.All(IsAvailable)).MaxBy(static all => all.Length);
            return constructors is null || (chosen?.All(parameter => KeyOf(parameter) is not null || IsResolvable(parameter.ParameterType)) ?? false);
        }

        bool IsAvailable(ParameterInfo parameter) =>
            parameter.HasDefaultValue
            || (
                KeyOf(parameter) is { } key && known is IServiceProviderIsKeyedService keyed
                    ? keyed.IsKeyedService(parameter.ParameterType, key)
                    : known.IsService(parameter.ParameterType)
            );
    }

    private static object? KeyOf(ParameterInfo parameter) => parameter.GetCustomAttribute<FromKeyedServicesAttribute>()?.Key;
}
