using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Barnabas.Aspire.Hosting.Tests;

/// <summary>An app host without a dashboard, in the test's process. It captures its log.</summary>
internal sealed class TestAppHost : IAsyncDisposable, ILoggerProvider, ILogger
{
    private DistributedApplication? _application;

    static TestAppHost()
    {
        foreach (var (name, value) in OfflineAspire.Variables)
            Environment.SetEnvironmentVariable(name, value);
    }

    public TestAppHost(string directory, params string[] arguments)
    {
        Builder = DistributedApplication.CreateBuilder(
            new DistributedApplicationOptions
            {
                AssemblyName = typeof(TestAppHost).Assembly.FullName,
                ProjectDirectory = directory,
                DisableDashboard = true,
                Args = [.. arguments, "--DcpPublisher:WaitForResourceCleanup=true"],
            }
        );
        Builder.Configuration["Aspire:Store:Path"] = directory;
        Builder.Services.AddLogging(logging => logging.ClearProviders().AddProvider(this));
    }

    public IDistributedApplicationBuilder Builder { get; }

    public DistributedApplication Application => _application ??= Builder.Build();

    public ConcurrentQueue<(LogLevel Level, string Text)> Log { get; } = [];

    /// <summary>Adds a client that writes its environment to a file named after it, once the broker is ready.</summary>
    public IResourceBuilder<ExecutableResource> AddClient(string name, IResourceBuilder<IResource> broker) =>
        Builder.AddExecutable(name, "sh", ".", "-c", $"env > {name}").WaitFor(broker, WaitBehavior.StopOnResourceUnavailable);

    /// <summary>Waits until a resource has exited or failed to start, and returns its state.</summary>
    public Task<string> WaitForEndAsync(string resource) =>
        Application.ResourceNotifications.WaitForResourceAsync(resource, KnownResourceStates.TerminalStates, TestContext.Current.CancellationToken);

    /// <summary>Waits until the log that the dashboard shows for a resource has a line with the text, and returns the line.</summary>
    public async Task<string> WaitForLineAsync(IResource resource, string text)
    {
        var batches = Application.Services.GetRequiredService<ResourceLoggerService>().WatchAsync(resource);
        await foreach (var batch in batches.WithCancellation(TestContext.Current.CancellationToken))
            if (batch.Select(line => line.Content).FirstOrDefault(line => line.Contains(text, StringComparison.Ordinal)) is { } found)
                return found;
        throw new InvalidOperationException($"The log of {resource.Name} ended without \"{text}\".");
    }

    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _application, null) is not { } application)
            return;
        await application.StopAsync();
        await application.DisposeAsync();
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', Log));
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    void IDisposable.Dispose() { }

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
        Log.Enqueue((logLevel, $"{formatter(state, exception)} {exception?.Message}"));
}
