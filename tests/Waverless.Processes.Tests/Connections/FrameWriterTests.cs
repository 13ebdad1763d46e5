using System.Net.Sockets;
using Waverless.Processes.Support;
using Waverless.Processes.Wire;

namespace Waverless.Processes.Connections;

/// <summary>Frames of several threads are written in order, and none is lost.</summary>
public sealed class FrameWriterTests : IDisposable
{
    private readonly Socket _near;
    private readonly Socket _far;
    private readonly FrameReader _reader;
    private readonly FrameWriter _writer;

    public FrameWriterTests()
    {
        (_near, _far) = SocketPair.Connect();
        _reader = new FrameReader(_far) { FrameBytesMax = 1 << 20 };
        _writer = new FrameWriter(_near, new FrameLimits(1 << 20, 1 << 30), Assert.Fail);
    }

    [Fact]
    public async Task Buffered_frames_are_sent_together_after_all_expected_writers_have_resumed()
    {
        _writer.ExpectWriter();
        _writer.ExpectWriter();
        _writer.Write(Ping(1), isOneOfMany: true);
        _writer.OnWriterResumed();
        _writer.Write(Ping(2), isOneOfMany: true);
        Assert.Equal(0, _far.Available);

        _writer.OnWriterResumed();

        Assert.Equal(1UL, await NextAsync());
        Assert.Equal(2UL, (_reader.Take() ?? throw new InvalidDataException("It came alone.")).Id);
    }

    [Fact]
    public async Task An_unbuffered_write_also_sends_the_buffered_frames()
    {
        _writer.ExpectWriter();
        _writer.Write(Ping(1), isOneOfMany: true);
        _writer.Write(Ping(2));
        Assert.Equal(1UL, await NextAsync());
        Assert.Equal(2UL, await NextAsync());
    }

    [Fact]
    public async Task Flush_does_not_wait_for_expected_writers()
    {
        _writer.ExpectWriter();
        _writer.Write(Ping(1), isOneOfMany: true);
        await _writer.FlushAsync();
        Assert.True(_far.Available > 0);
    }

    [Fact]
    public async Task Concurrent_writers_leave_no_frame_unsent()
    {
        const int Writers = 4;
        const int Frames = 20_000;
        var writing = Enumerable.Range(0, Writers).Select(_ => Task.Run(WriteAll)).ToList();
        for (var left = Writers * Frames; left > 0; left--)
        {
            await NextAsync();
        }

        await Task.WhenAll(writing);

        void WriteAll()
        {
            for (var frame = 0; frame < Frames; frame++)
            {
                _writer.ExpectWriter();
                if (frame % 3 == 0)
                {
                    _writer.OnWriterResumed();
                    _writer.Write(Ping(1), isOneOfMany: true);
                }
                else
                {
                    _writer.Write(Ping(1), isOneOfMany: true);
                    _writer.OnWriterResumed();
                }
            }
        }
    }

    public void Dispose()
    {
        _reader.Dispose();
        _near.Dispose();
        _far.Dispose();
    }

    private static Frame Ping(ulong id) => new() { Id = id, Ping = new Ping() };

    private async Task<ulong> NextAsync()
    {
        while (true)
        {
            if (_reader.Take() is { } frame)
            {
                return frame.Id;
            }

            Assert.True(await _reader.FillAsync(TestContext.Current.CancellationToken));
        }
    }
}
