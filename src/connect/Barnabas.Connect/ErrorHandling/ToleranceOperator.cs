using Barnabas.Connect.Data;
using Barnabas.Connect.Errors;
using Barnabas.Connect.Threading;
using Barnabas.Protocol.Threading;

namespace Barnabas.Connect.ErrorHandling;

/// <summary>
/// Acts on the failures of a record's conversion. An outage is retried and never skips the record. For a bad record, <c>errors.tolerance</c> decides
/// whether the task fails or the record is skipped. Belongs to one task's loop.
/// </summary>
/// <param name="options">The connector's error handling settings.</param>
/// <param name="time">The clock.</param>
/// <param name="random">The source of jitter.</param>
internal sealed class ToleranceOperator(ErrorOptions options, TimeProvider time, Random random)
{
    private static readonly TimeSpan FirstDelay = TimeSpan.FromMilliseconds(300);
    private static readonly TimeSpan MaxOutageDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(5);

    /// <summary>The tolerated failure of the last record; null if it was converted.</summary>
    public RecordFailure? Failure { get; private set; }

    /// <summary>Converts the conversion's current record. Returns the default value and sets <see cref="Failure"/> if the record is skipped.</summary>
    /// <exception cref="ConnectException">The conversion failed, and errors are not tolerated.</exception>
    /// <exception cref="OperationCanceledException"><paramref name="cancellationToken"/> was cancelled. The record must not be committed.</exception>
    internal ValueTask<T?> ExecuteAsync<T>(IRecordConversion<T> conversion, CancellationToken cancellationToken)
    {
        Failure = null;
        var began = options.RetryTimeout > TimeSpan.Zero ? time.GetTimestamp() : 0;
        var pending = conversion.ResumeAsync(cancellationToken);
        if (pending.IsCompletedSuccessfully)
            return pending;

        // Throwing the exception again would cost more than the rest of a skipped record.
        var task = pending.AsTask();
        if (
            task.Exception?.InnerException is not DataException error
            || FailureKinds.IsOutage(error)
            || cancellationToken.IsCancellationRequested
            || !IsTolerated(conversion, error, attempt: 1)
        )
            return CompleteAsync(conversion, task, began, cancellationToken);
        return default;
    }

    private async ValueTask<T?> CompleteAsync<T>(IRecordConversion<T> conversion, Task<T?> pending, long began, CancellationToken cancellationToken)
    {
        var step = conversion.Step;
        var isReported = false;
        try
        {
            for (var attempt = 1; ; attempt++)
            {
                try
                {
                    if (!pending.IsCompleted && !await pending.CompletesWithinAsync(StallThreshold, time) && !isReported)
                        Report("has not returned");
                    return await pending;
                }
                catch (Exception error) when (cancellationToken.IsCancellationRequested)
                {
                    // A plugin may wrap the cancellation in any exception. Tolerating that would skip a valid record.
                    throw new OperationCanceledException("The task stopped while it converted a record.", error, cancellationToken);
                }
                catch (DependencyException error) when (!error.IsTransient)
                {
                    throw new ConnectException($"{StepName()} failed for {conversion.DescribeRecord()}: {error.Message}", error);
                }
                catch (Exception error) when (FailureKinds.IsOutage(error))
                {
                    if (error is not DependencyException && !MayRetry(began))
                        throw new ConnectException(
                            $"{StepName()} failed for {conversion.DescribeRecord()} beyond errors.retry.timeout: {error.Message}",
                            error
                        );
                    Report($"failed and is retried: {error.Message}");
                    var delay = error is DependencyException ? BackoffAfter(attempt, MaxOutageDelay) : DelayAfter(attempt, began);
                    await Task.Delay(delay, time, cancellationToken);
                    pending = conversion.ResumeAsync(cancellationToken).AsTask();
                }
                catch (Exception error) when (error is not OutOfMemoryException)
                {
                    if (IsTolerated(conversion, error, attempt))
                        return default;
                    throw new ConnectException(
                        $"Tolerance exceeded in error handler: {StepName()} failed for {conversion.DescribeRecord()}{FieldOf(error)}: {error.Message}"
                            + conversion.Advice,
                        error
                    );
                }
            }
        }
        finally
        {
            if (isReported)
                conversion.WaitsFor(null);
        }

        string StepName() => $"{ErrorStages.NameOf(step.Stage)} by {step.PluginName}";

        void Report(string state)
        {
            isReported = true;
            conversion.WaitsFor($"{StepName()} {state}");
        }
    }

    private static string FieldOf(Exception error) => error is DataException { Field: { } field } ? $", field {field}" : "";

    private bool IsTolerated<T>(IRecordConversion<T> conversion, Exception error, int attempt)
    {
        Failure = new RecordFailure(conversion.Step.Stage, conversion.Step.PluginName, error, attempt);
        return options.IsTolerant || conversion.IsToleratedDefect(error);
    }

    private bool MayRetry(long began) =>
        options.RetryTimeout < TimeSpan.Zero || (options.RetryTimeout > TimeSpan.Zero && time.GetElapsedTime(began) < options.RetryTimeout);

    private TimeSpan BackoffAfter(int attempt, TimeSpan maxDelay)
    {
        var delay = ExponentialBackoff.After(attempt, FirstDelay, TimeSpan.MaxValue);
        return delay > maxDelay ? maxDelay * (0.5 + (0.5 * random.NextDouble())) : delay;
    }

    private TimeSpan DelayAfter(int attempt, long began)
    {
        var delay = BackoffAfter(attempt, options.RetryDelayMax);
        var left = options.RetryTimeout < TimeSpan.Zero ? delay : options.RetryTimeout - time.GetElapsedTime(began);
        return delay < left ? delay
            : left > TimeSpan.Zero ? left
            : TimeSpan.Zero;
    }
}

/// <summary>The conversion of one record at a time, which <see cref="ToleranceOperator"/> can resume after a failure.</summary>
internal interface IRecordConversion<T>
{
    /// <summary>The step that is running, or that failed.</summary>
    RecordStep Step { get; }

    /// <summary>Text to append to an error of the current step, or null.</summary>
    string? Advice { get; }

    /// <summary>Receives the reason while a conversion is stalled or retried, and null afterwards.</summary>
    Action<string?> WaitsFor { get; }

    /// <summary>
    /// Runs the steps that have not succeeded yet: a stateful transform must not see a record twice. Failures are returned in the task, never thrown.
    /// </summary>
    ValueTask<T?> ResumeAsync(CancellationToken cancellationToken);

    /// <summary>Whether a failure of the current step is a defect of the input that the plugin's own settings tolerate.</summary>
    bool IsToleratedDefect(Exception error) => false;

    /// <summary>Identifies the current record in an error message.</summary>
    string DescribeRecord();
}
