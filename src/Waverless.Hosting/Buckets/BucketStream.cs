namespace Waverless.Hosting.Buckets;

/// <summary>The body of a range, which returns exactly the expected bytes or throws.</summary>
internal sealed class BucketStream(Bucket bucket, string name, Stream body, long length) : Stream
{
    private long _remaining = length;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position
    {
        get => throw new NotSupportedException();
        set => throw new NotSupportedException();
    }

    public override async ValueTask<int> ReadAsync(
        Memory<byte> buffer,
        CancellationToken cancellationToken = default
    )
    {
        var wanted = (int)Math.Min(buffer.Length, _remaining);
        if (wanted == 0)
        {
            return 0;
        }

        using var call = bucket.Begin("read", name, cancellationToken);
        try
        {
            var count = await body.ReadAsync(buffer[..wanted], call.Token);
            _remaining -= count;
            return count > 0
                ? count
                : throw new EndOfStreamException($"The answer ended {_remaining} bytes early.");
        }
        catch (Exception error)
        {
            var failure = call.Explain(error);
            throw new IOException(failure.Message, failure);
        }
    }

    public override Task<int> ReadAsync(
        byte[] buffer,
        int offset,
        int count,
        CancellationToken cancellationToken
    ) => ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException("An object of a bucket can be read only with ReadAsync.");

    public override void Flush() { }

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    public override void Write(byte[] buffer, int offset, int count) =>
        throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            body.Dispose();
        }

        base.Dispose(disposing);
    }
}
