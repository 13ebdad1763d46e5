using System.Runtime.InteropServices;
using System.Text;

namespace Waverless.Scripts.Engine;

/// <summary>The channel to the host. docs/internals/script-protocol.md lists the operations.</summary>
internal static unsafe class Host
{
    private static readonly Dictionary<int, TaskCompletionSource<HostReply>> Pending = [];
    private static int _lastId;

    /// <summary>Number of operations that have no reply yet.</summary>
    public static int PendingCount => Pending.Count;

    /// <summary>Id of an operation that has no reply yet. 0 if there is none.</summary>
    public static int PendingId => Pending.Keys.FirstOrDefault();

    /// <summary>Starts an operation that replies in a later step.</summary>
    public static Task<HostReply> CallAsync(
        string operation,
        ReadOnlySpan<byte> json = default,
        ReadOnlySpan<byte> body = default,
        CancellationToken ct = default
    )
    {
        if (ct.IsCancellationRequested)
        {
            return Task.FromCanceled<HostReply>(ct);
        }

        var id = Begin(operation, json, body);
        var reply = Pending[id] = new();
        if (ct.CanBeCanceled)
        {
            ct.UnsafeRegister(static (id, ct) => Abandon((int)id!, ct), id);
        }

        return reply.Task;
    }

    /// <summary>Runs an operation that never waits.</summary>
    public static HostReply Ask(
        string operation,
        ReadOnlySpan<byte> json = default,
        ReadOnlySpan<byte> body = default
    ) => TakeReply(Send(MessageKind.Ask, 0, operation, json, body));

    /// <summary>Logs a text at a level from 0 (trace) to 5 (critical).</summary>
    public static void Log(int level, string text) => Send(MessageKind.Log, level, text);

    /// <summary>Starts an operation without a task, and returns its id.</summary>
    public static int Begin(string operation, ReadOnlySpan<byte> json, ReadOnlySpan<byte> body)
    {
        Send(MessageKind.Begin, ++_lastId, operation, json, body);
        return _lastId;
    }

    public static void Cancel(int id) => Ask("cancel", Encoding.UTF8.GetBytes($"{{\"id\":{id}}}"));

    public static void Complete(Message message)
    {
        var reply = TakeReply(message);
        if (Pending.Remove(message.Number, out var waiter))
        {
            waiter.SetResult(reply);
        }
    }

    public static Message Send(
        MessageKind kind,
        int number,
        string text,
        ReadOnlySpan<byte> json = default,
        ReadOnlySpan<byte> body = default
    )
    {
        ReadOnlySpan<byte> utf8 = text.Length == 0 ? default : Encoding.UTF8.GetBytes(text);
        fixed (
            byte* textStart = utf8,
                jsonStart = json,
                bodyStart = body
        )
        {
            var message = new Message(
                number,
                0,
                new((int)textStart, utf8.Length),
                new((int)jsonStart, json.Length),
                new((int)bodyStart, body.Length)
            );
            Mono.SendToHost((int)kind, (int)&message);
            return message;
        }
    }

    public static ReadOnlySpan<byte> Read(Slice slice) => new((void*)slice.Address, slice.Length);

    /// <summary>Copies and frees bytes that the host has allocated.</summary>
    public static byte[] Take(Slice slice)
    {
        var bytes = Read(slice).ToArray();
        NativeMemory.Free((void*)slice.Address);
        return bytes;
    }

    private static HostReply TakeReply(Message message) =>
        new(message.Flag != 0, Take(message.Json), Take(message.Body));

    private static void Abandon(int id, CancellationToken ct)
    {
        if (Pending.Remove(id, out var waiter))
        {
            Cancel(id);
            waiter.SetCanceled(ct);
        }
    }
}

/// <summary>The result of an operation. An error's JSON has a <c>code</c> and a <c>message</c>.</summary>
internal readonly record struct HostReply(bool IsError, byte[] Json, byte[] Body);
