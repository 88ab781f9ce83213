using System.Diagnostics;
using System.Text;

namespace Barnabas.Interop.Tests;

/// <summary>
/// Launches a worker that transactionally copies one topic to another. The worker prints a line per committed transaction and exits with code 0 when it has
/// processed the whole topic; on any other exit code it must be restarted.
/// </summary>
internal sealed class ExactlyOnceWorkers(string file, string[] arguments)
{
    private const string Name = "worker";

    /// <summary>Returns the worker for a client library, or skips the calling test if the library is not installed.</summary>
    public static ExactlyOnceWorkers Of(string client)
    {
        if (client == "java")
            return new ExactlyOnceWorkers("java", ["-cp", Path.Combine(Distribution.ApacheKafka().Home, "libs", "*"), Script("ExactlyOnceWorker.java")]);
        var found = ExternalClient.Get(client);
        return client == "barnabas"
            ? new ExactlyOnceWorkers(found.Executable, ["transform"])
            : new ExactlyOnceWorkers(found.Executable, [Script("exactly_once_worker.py")]);
    }

    public Worker Start(string bootstrap, string source, string target)
    {
        var start = new ProcessStartInfo(file)
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var argument in (string[])[.. arguments, bootstrap, source, target, Name])
            start.ArgumentList.Add(argument);
        return new Worker(Process.Start(start)!);
    }

    private static string Script(string name) => Path.Combine(Distribution.Checkout, "tests", "system", "Barnabas.Interop.Tests", name);

    /// <summary>One run of the program.</summary>
    internal sealed class Worker : IDisposable
    {
        private static readonly TimeSpan ProgressTimeout = TimeSpan.FromSeconds(90);
        private readonly Process _process;
        private readonly StringBuilder _errors = new();

        public Worker(Process process)
        {
            _process = process;
            _process.StandardInput.Close();
            _process.ErrorDataReceived += (_, line) =>
            {
                lock (_errors)
                    _errors.AppendLine(line.Data);
            };
            _process.BeginErrorReadLine();
        }

        public bool IsKilled { get; private set; }

        /// <summary>Waits for the given number of commits. Returns false if the worker exits first.</summary>
        public async Task<bool> WaitForTransactionsAsync(int transactions)
        {
            for (var i = 0; i < transactions; i++)
            {
                if (await WithTimeoutAsync(token => _process.StandardOutput.ReadLineAsync(token).AsTask()) is null)
                    return false;
            }

            return true;
        }

        public void Kill()
        {
            _process.Kill(entireProcessTree: true);
            IsKilled = true;
        }

        /// <summary>Waits for the worker to exit. Returns true if it processed the whole topic.</summary>
        public async Task<bool> WaitForEndAsync()
        {
            await WithTimeoutAsync(async token =>
            {
                while (await _process.StandardOutput.ReadLineAsync(token) is not null) { }

                await _process.WaitForExitAsync(token);
                return true;
            });
            return _process.ExitCode == 0;
        }

        public void Dispose()
        {
            if (!_process.HasExited)
                _process.Kill(entireProcessTree: true);
            _process.Dispose();
        }

        /// <summary>Applies a timeout, because a hanging transaction would block the worker indefinitely.</summary>
        private async Task<T> WithTimeoutAsync<T>(Func<CancellationToken, Task<T>> wait)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
            limit.CancelAfter(ProgressTimeout);
            try
            {
                return await wait(limit.Token);
            }
            catch (OperationCanceledException) when (!TestContext.Current.CancellationToken.IsCancellationRequested)
            {
                throw new TimeoutException($"the worker made no progress for {ProgressTimeout.TotalSeconds} s; standard error:\n{Errors()}");
            }
        }

        /// <summary>The tail of the worker's standard error.</summary>
        public string Errors()
        {
            lock (_errors)
                return _errors.Length <= 2000 ? _errors.ToString() : _errors.ToString(_errors.Length - 2000, 2000);
        }
    }
}
