using Barnabas.Storage.Disks;
using Microsoft.Extensions.Logging.Abstractions;

namespace Barnabas.Storage.Tests.Disks;

public sealed class FileDescriptorsTests : IDisposable
{
    private const int TooManyOpenFiles = 24;
    private readonly string _directory = Directory.CreateTempSubdirectory("barnabas-descriptors-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void Files_beyond_the_descriptor_limit_remain_usable_from_multiple_threads()
    {
        var descriptors = new FileDescriptors(maxOpenFiles: 3);
        var files = Enumerable.Range(0, 20).Select(i => Open(i, descriptors)).ToArray();
        Parallel.For(0, files.Length, i =>
        {
            for (var position = 0; position < 200; position++)
                files[i].Write([(byte)i], position);
        });
        Assert.InRange(descriptors.OpenCount, 1, 3);
        for (var i = 0; i < files.Length; i++)
        {
            var bytes = new byte[300];
            Assert.Equal(Enumerable.Repeat((byte)i, 200), bytes[..files[i].Read(bytes, 0)]);
            files[i].Dispose();
        }

        Assert.Equal(0, descriptors.OpenCount);
        Assert.Throws<ObjectDisposedException>(() => files[0].Length);
    }

    [Fact]
    public void Acquire_closes_open_files_and_retries_if_file_descriptors_are_exhausted()
    {
        var descriptors = new FileDescriptors(maxOpenFiles: 10);
        using PhysicalDiskFile first = Open(1, descriptors),
            second = Open(2, descriptors);
        Assert.Equal(1, descriptors.Acquire(() => descriptors.OpenCount < 2 ? descriptors.OpenCount : throw Exhausted()));
        Assert.Throws<IOException>(() => descriptors.Acquire<int>(static () => throw Exhausted()));
        Assert.Equal((0L, 0L), (first.Length, second.Length));
    }

    [Fact]
    public void Running_out_of_descriptors_does_not_take_the_directory_offline()
    {
        var state = new LogDirectoryState(_directory, NullLogger.Instance);
        state.Fail("Error while rolling", Exhausted());
        Assert.Equal((false, true), (state.IsOffline, state.IsFull));
    }

    private static IOException Exhausted() => new("Too many open files", TooManyOpenFiles);

    private PhysicalDiskFile Open(int number, FileDescriptors descriptors) =>
        new(Path.Combine(_directory, $"{number}"), DiskFileMode.CreateOrTruncate, descriptors);
}
