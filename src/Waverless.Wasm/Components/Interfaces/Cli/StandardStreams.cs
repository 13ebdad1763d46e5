using Waverless.Wasm.Components.Interfaces.Io;
using Waverless.Wasm.Http;
using Waverless.Wasm.Instances;

namespace Waverless.Wasm.Components.Interfaces;

/// <summary>Standard input: the payload for a command, and empty for other exports.</summary>
internal sealed class StandardInput : InputStream
{
    internal override int Read(GuestContext guest, Span<byte> into)
    {
        var input = InputOf(guest);
        var count = input?.ReadAvailable(into) ?? 0;
        if (count == 0 && input is null or { IsAtEnd: true })
        {
            Close();
        }

        return count;
    }

    protected override Task WhenUsableAsync(GuestContext guest) =>
        InputOf(guest)?.Ready ?? Task.CompletedTask;

    // Decided at each use, because a guest can open the stream while it is initialized.
    private static GuestInput? InputOf(GuestContext guest) =>
        CommandEntry.IsRunning(guest) ? GuestInput.Of(guest) : null;
}

/// <summary>Standard output or error. A command's output is its response, and the rest is logged.</summary>
internal sealed class StandardOutput(bool isError) : OutputStream
{
    internal bool IsError => isError;

    /// <summary>Whether the writer waits for a slow client without its thread.</summary>
    internal bool IsAsync { get; init; }

    internal override void Write(GuestContext guest, ReadOnlySpan<byte> bytes)
    {
        if (!IsResponse(guest))
        {
            guest.Output.AppendLog(guest.Host, bytes, isError);
        }
        else if (IsAsync)
        {
            GuestResponse.Of(guest).Append(bytes);
        }
        else
        {
            GuestResponse.Of(guest).Write(bytes);
        }
    }

    internal override int CheckWrite(GuestContext guest) =>
        WhenUsableAsync(guest).IsCompleted ? WriteBytesMax : 0;

    protected override Task WhenUsableAsync(GuestContext guest) =>
        IsAsync && IsResponse(guest) ? GuestResponse.Of(guest).Writable : Task.CompletedTask;

    private bool IsResponse(GuestContext guest) => !isError && CommandEntry.IsRunning(guest);
}
