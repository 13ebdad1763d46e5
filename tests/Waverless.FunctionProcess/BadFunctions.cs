using System.Globalization;
using System.Runtime.InteropServices;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Waverless.Functions;
using Waverless.Processes.Wire;

namespace Waverless.FunctionProcess;

/// <summary>Functions that misbehave. A node must tolerate them.</summary>
internal static partial class BadFunctions
{
    private const int StopSignal = 19;

    public static void Add(FunctionsBuilder functions) =>
        functions
            .Add("fail", Fail)
            .Add("bad_payload", call => throw new BadPayloadException($"'{call.Text}' is no good."))
            .Add(
                "retry_later",
                call =>
                    throw new RetryLaterException(
                        TimeSpan.FromSeconds(double.Parse(call.Text, CultureInfo.InvariantCulture))
                    )
            )
            .Add("spin", SpinAsync)
            .Add(
                "spin_deaf",
                async (_, _) => await Task.Delay(Timeout.Infinite, CancellationToken.None)
            )
            .Add("outlast", OutlastAsync)
            .Add("busy", Busy)
            .Add("exit", Exit)
            .Add("hang", Hang)
            .Add("flood", FloodAsync);

    /// <summary>Payload <c>TEXT</c>: throws an exception with the text.</summary>
    private static Payload Fail(FunctionCall call) =>
        throw new InvalidOperationException(call.Text);

    /// <summary>Waits for its cancellation, and prints it.</summary>
    private static async Task SpinAsync(FunctionCall call, CancellationToken ct)
    {
        try
        {
            await Task.Delay(Timeout.Infinite, ct);
        }
        finally
        {
            Console.WriteLine("spin was cancelled");
        }
    }

    /// <summary>
    /// Payload <c>FILE</c>: writes "begin" to the file, ignores its cancellation until a file with
    /// the additional suffix ".go" exists, and writes "end".
    /// </summary>
    private static async Task OutlastAsync(FunctionCall call, CancellationToken ct)
    {
        await File.AppendAllTextAsync(call.Text, "begin ", CancellationToken.None);
        while (!File.Exists(call.Text + ".go"))
        {
            await Task.Delay(10, CancellationToken.None);
        }

        await File.AppendAllTextAsync(call.Text, "end ", CancellationToken.None);
    }

    /// <summary>Blocks a thread until it is canceled, and returns how it ended.</summary>
    private static Payload Busy(FunctionCall call)
    {
        call.Log(LogLevel.Information, "busy");
        call.Cancelled.WaitHandle.WaitOne();
        return "cancelled";
    }

    /// <summary>Payload <c>CODE</c>: exits the process immediately.</summary>
    private static Payload Exit(FunctionCall call)
    {
        Environment.Exit(int.Parse(call.Text, CultureInfo.InvariantCulture));
        return default;
    }

    /// <summary>Freezes the whole process, including its heartbeats.</summary>
    private static Payload Hang(FunctionCall call)
    {
        _ = Signal(Environment.ProcessId, StopSignal);

        // Another thread may receive the signal, so this one waits until the process is stopped.
        Thread.Sleep(TimeSpan.FromMinutes(1));
        return "went on";
    }

    /// <summary>
    /// Payload <c>COUNT</c>: sends that number of requests without waiting for answers.
    /// </summary>
    private static async Task FloodAsync(FunctionCall call, CancellationToken ct)
    {
        var count = int.Parse(call.Text, CultureInfo.InvariantCulture);
        var node = call.Services.GetRequiredService<Functions.Hosting.FunctionProcess>().Node;
        for (var id = 1; id <= count; id++)
        {
            // Uses its own ids, because the package would wait before it exceeds the limit.
            var request = new LockRequest
            {
                Call = call.Id,
                Key = ByteString.CopyFromUtf8("flood"),
            };
            node.Send(new Frame { Id = ulong.MaxValue - (ulong)id, Lock = request });
        }

        await Task.Delay(Timeout.Infinite, ct);
    }

    [LibraryImport("libc", EntryPoint = "kill")]
    private static partial int Signal(int process, int signal);
}
