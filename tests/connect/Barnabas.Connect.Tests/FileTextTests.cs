using System.Text;
using Barnabas.Connect.Errors;
using Barnabas.Connect.File;
using Barnabas.Connect.Records;
using Barnabas.Connect.Sdk;
using Barnabas.Connect.Tests.Support;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Connect.Tests;

/// <summary>Tests for encodings, line endings and special files in the file connectors.</summary>
public sealed class FileTextTests
{
    [Theory]
    [InlineData("utf-8", "{\"a\":1}\n{\"a\":2}\n")]
    [InlineData("utf-16", "eins\r\nzwei\r\n")]
    [InlineData("utf-16BE", "eins\nzwei\rdrei\r\nв четвёртых\n")]
    public async Task A_byte_order_mark_selects_the_encoding_and_is_stripped(string encoding, string text)
    {
        await using var source = new FileSource();
        System.IO.File.WriteAllText(source.Log, text, encoding == "utf-8" ? new UTF8Encoding(true) : Encoding.GetEncoding(encoding));
        string[] lines = [.. text.ReplaceLineEndings("\n").TrimEnd('\n').Split('\n')];
        Assert.Equal(lines, await source.ReadAsync());
        await source.StopAsync();
        System.IO.File.AppendAllText(source.Log, "more\r\n", encoding == "utf-8" ? Encoding.UTF8 : Encoding.GetEncoding(encoding));
        Assert.Equal(["more"], (await source.ReadAsync()).Select(line => line.TrimStart('\uFEFF')));
    }

    [Fact]
    public async Task A_line_with_invalid_bytes_is_a_bad_record()
    {
        await using var source = new FileSource();
        System.IO.File.WriteAllBytes(source.Log, [.. "größer\n"u8, 0xB0, 0xA1, .. "\nlast\n"u8]);
        var lines = await source.ReadAsync();
        Assert.Equal(("größer", "last"), (lines[0], lines[2]));
        Assert.Contains("at byte 12 cannot be decoded. It is not valid UTF-8. Set file.encoding", source.Records[1].Defect, StringComparison.Ordinal);
        Assert.Equal(new byte[] { 0xB0, 0xA1 }, source.Records[1].Value);
    }

    [Theory]
    [InlineData("CP949", "8C630A", "똠")]
    [InlineData("EUC-KR", "B0A10D0A", "가")]
    [InlineData("EUC-KR", "EFBBBFEAB0800A", "가")]
    [InlineData("windows-1252", "FC800A", "ü€")]
    [InlineData("UTF-16BE", "AC00000A", "가")]
    public async Task A_file_without_a_byte_order_mark_is_read_in_the_configured_encoding(string encoding, string hex, string expected)
    {
        await using var source = new FileSource { Encoding = encoding };
        System.IO.File.WriteAllBytes(source.Log, Convert.FromHexString(hex));
        Assert.Equal([expected], await source.ReadAsync());
    }

    [Theory]
    [InlineData("korean-ish")]
    [InlineData("UTF-32")]
    public void An_encoding_whose_lines_cannot_be_read_is_rejected(string encoding) =>
        Assert.Throws<Configuration.ConfigException>(() => LineText.Parse("file.encoding", encoding));

    [Fact]
    public async Task Lines_end_with_a_line_feed_a_carriage_return_or_both()
    {
        await using var source = new FileSource();
        source.Write("app.log", "one\r\n\r\ntwo\rthree\n\nfour\r");
        Assert.Equal(["one", "", "two", "three", "", "four"], await source.ReadAsync());
        source.Append("app.log", "\nfive");
        Assert.Empty(await source.ReadAsync());
        source.Append("app.log", "\r\n");
        Assert.Equal(["five"], await source.ReadAsync());
        Assert.Equal(new FileInfo(source.Log).Length, source.Records[^1].SourceOffset!["position"]);
    }

    [Fact]
    public async Task An_oversized_line_is_rejected_with_its_position()
    {
        await using var source = new FileSource();
        source.Write("app.log", "short\n" + new string('x', 17 * 1024 * 1024) + "\n");
        var error = await Assert.ThrowsAsync<ConnectException>(async () => await source.ReadAsync());
        Assert.Equal($"The line of {source.Log} that begins at byte 6 is longer than the maximum of 16777216 bytes.", error.Message);
    }

    [Fact]
    public async Task A_named_pipe_is_read_across_writers_and_a_cancelled_poll_loses_no_line()
    {
        await using var source = new FileSource();
        using (var tool = System.Diagnostics.Process.Start("mkfifo", source.Log))
            await tool.WaitForExitAsync(TestContext.Current.CancellationToken);
        Assert.Empty(await source.ReadAsync());
        await using (var writer = OpenPipe(source.Log))
        {
            writer.Write("one\n"u8);
            Assert.Equal(["one"], await source.ReadAsync(until: 1));
            using var limit = new CancellationTokenSource(TimeSpan.FromMilliseconds(50));
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () => await source.PollAsync(limit.Token));
            writer.Write("two\n"u8);
            Assert.Equal(["two"], await source.ReadAsync(until: 1));
        }

        Assert.Empty(await source.ReadAsync());
        await using var next = OpenPipe(source.Log);
        next.Write("three\n"u8);
        Assert.Equal(["three"], await source.ReadAsync(until: 1));
    }

    [Fact]
    public async Task A_directory_is_rejected_as_the_source_file()
    {
        await using var source = new FileSource();
        Directory.CreateDirectory(source.Log);
        Assert.Equal($"{source.Log} is a directory, not a file.", (await Assert.ThrowsAsync<ConnectException>(async () => await source.ReadAsync())).Message);
    }

    [Fact]
    public async Task Two_sink_tasks_append_to_the_same_file_without_overwriting()
    {
        await using var folder = new FileSource();
        var tasks = new[] { await SinkAsync(folder.Log), await SinkAsync(folder.Log) };
        for (var i = 0; i < 4; i++)
            await tasks[i % 2].PutAsync([Record(i, $"line {i}")], TestContext.Current.CancellationToken);
        foreach (var task in tasks)
            await task.StopAsync();
        Assert.Equal(["line 0", "line 1", "line 2", "line 3"], System.IO.File.ReadAllLines(folder.Log));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_sink_reopens_a_file_that_was_deleted_or_replaced(bool isReplaced)
    {
        await using var folder = new FileSource();
        var task = await SinkAsync(folder.Log);
        await task.PutAsync([Record(0, "old")], TestContext.Current.CancellationToken);
        System.IO.File.Delete(folder.Log);
        if (isReplaced)
            System.IO.File.WriteAllText(folder.Log, "");
        await task.PutAsync([Record(1, "new")], TestContext.Current.CancellationToken);
        await task.StopAsync();
        Assert.Equal(["new"], System.IO.File.ReadAllLines(folder.Log));
    }

    [Fact]
    public async Task A_full_disk_is_a_retriable_sink_error()
    {
        var task = await SinkAsync("/dev/full");
        var error = await Assert.ThrowsAsync<RetriableException>(() => task.PutAsync([Record(0, "line")], TestContext.Current.CancellationToken));
        Assert.Equal("/dev/full cannot be written to: No space left on device", error.Message);
        await task.StopAsync();
    }

    [Theory]
    [InlineData("", "two\nthree\n", 0)]
    [InlineData("one\n", "one\ntwo\nthree\n", 0)]
    [InlineData("one\ntw", "one\ntw\ntwo\nthree\n", 1)]
    public async Task A_restarted_sink_terminates_a_partial_line_and_removes_nothing(string existing, string expected, int warnings)
    {
        await using var folder = new FileSource();
        folder.Write("app.log", existing);
        var task = await SinkAsync(folder.Log, folder);
        await task.PutAsync([Record(1, "two")], TestContext.Current.CancellationToken);
        await task.PutAsync([Record(2, "three")], TestContext.Current.CancellationToken);
        await task.StopAsync();
        Assert.Equal(expected, System.IO.File.ReadAllText(folder.Log));
        Assert.Equal(warnings, folder.Warnings.Count);
    }

    [Fact]
    public async Task A_sink_does_not_terminate_a_line_that_another_writer_completes()
    {
        await using var folder = new FileSource();
        folder.Write("app.log", "on");
        var task = await SinkAsync(folder.Log, folder, new DelayHook(() => folder.Append("app.log", "e\n")));
        await task.PutAsync([Record(0, "two")], TestContext.Current.CancellationToken);
        await task.StopAsync();
        Assert.Equal("one\ntwo\n", System.IO.File.ReadAllText(folder.Log));
        Assert.Empty(folder.Warnings);
    }

    [Fact]
    public async Task An_interrupted_line_can_be_continued_only_until_another_writer_appends()
    {
        await using var folder = new FileSource();
        using var file = new AppendedFile(folder.Log);
        file.Write("one\ntw"u8);
        Assert.True(file.EndsWithLastWrite);
        folder.Append("app.log", "\n");
        Assert.False(file.EndsWithLastWrite);
    }

    private static FileStream OpenPipe(string path) => new(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite, bufferSize: 0);

    private static async Task<FileStreamSinkTask> SinkAsync(string file, ILogger? logger = null, TimeProvider? time = null)
    {
        var task = new FileStreamSinkTask();
        var context = new SinkTaskContext
        {
            ConnectorName = "c",
            TaskNumber = 0,
            Errants = null,
            Time = time ?? TimeProvider.System,
            Logger = logger ?? NullLogger.Instance,
        };
        await task.StartAsync(context, new Dictionary<string, string> { ["file"] = file }, TestContext.Current.CancellationToken);
        return task;
    }

    private static SinkRecord Record(long offset, string text) =>
        new()
        {
            Topic = "t",
            Partition = 0,
            OriginalTopic = "t",
            OriginalPartition = 0,
            Offset = offset,
            Value = text,
            TimestampType = default,
        };

    private sealed class DelayHook(Action duringDelay) : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            duringDelay();
            return base.CreateTimer(callback, state, TimeSpan.Zero, period);
        }
    }
}
