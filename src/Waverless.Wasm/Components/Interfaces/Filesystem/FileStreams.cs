using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Files;
using Waverless.Wasm.Instances;
using Waverless.Wasm.Wasi;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>The resource <c>descriptor</c> or <c>directory-entry-stream</c>.</summary>
/// <param name="File">The file, which the resource owns.</param>
/// <param name="Flags">The <c>descriptor-flags</c>.</param>
internal sealed record FileResource(OpenFile File, uint Flags = 0) : IDisposable
{
    public void Dispose() => File.Suspend();
}

/// <summary>Reads a file from the position of a descriptor that the stream owns.</summary>
internal sealed class FileInput(OpenFile file) : InputStream
{
    internal OpenFile File => file;

    public override void Dispose()
    {
        file.Suspend();
        base.Dispose();
    }

    internal override int Read(GuestContext guest, Span<byte> into)
    {
        var count = 0;
        var error = file.TryResume(GuestFiles.Of(guest))
            ? file.Read(file.Position, into, out count)
            : WasiErrno.BadDescriptor;
        if (count == 0 && !into.IsEmpty)
        {
            Close(
                error == WasiErrno.Success
                    ? null
                    : new IoError(FilesystemValues.NameOf(error), error)
            );
        }

        file.Position += count;
        return count;
    }
}

/// <summary>Writes a file at its end, or from the position of a descriptor that the stream owns.</summary>
internal sealed class FileOutput(OpenFile file, bool isAppending) : OutputStream
{
    public override void Dispose()
    {
        file.Suspend();
        base.Dispose();
    }

    internal override void Write(GuestContext guest, ReadOnlySpan<byte> bytes)
    {
        var error = file.TryResume(GuestFiles.Of(guest))
            ? file.Write(isAppending ? file.Node.Length : file.Position, bytes)
            : WasiErrno.BadDescriptor;
        file.Position += bytes.Length;
        if (error != WasiErrno.Success)
        {
            Close(new IoError(FilesystemValues.NameOf(error), error));
        }
    }
}
