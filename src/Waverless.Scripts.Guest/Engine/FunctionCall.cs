using System.Diagnostics;
using System.Text;
using Waverless.Serialization;

namespace Waverless.Scripts.Engine;

/// <summary>The one call that a sandbox runs.</summary>
internal sealed class FunctionCall(BoundFunction function)
{
    private const int FramesMax = 50;
    private const int CausesMax = 4;

    private ScriptContext? _context;
    private object? _returned;
    private byte[]? _result;

    public static FunctionCall? Current { get; set; }

    public bool HasReturned { get; private set; }

    public static ScriptContext GetContext() => Current!._context ??= new();

    /// <summary>Ends the call with an exception.</summary>
    public static void Fail(Exception failure, string prefix = "")
    {
        if (failure is BadPayloadException)
        {
            Fail(FailureKind.BadPayload, failure.Message);
            return;
        }

        var causes = new List<Exception>();
        for (
            var cause = failure;
            cause is not null && causes.Count < CausesMax;
            cause = cause.InnerException
        )
        {
            causes.Add(cause);
        }

        var kind = causes[^1] switch
        {
            OutOfMemoryException => FailureKind.OutOfMemory,
            InsufficientExecutionStackException => FailureKind.StackExhausted,
            MisfitException => FailureKind.ValueMisfit,
            _ => FailureKind.Exception,
        };

        // The serializer wraps an exception in a copy that also has the path.
        var texts = causes.ConvertAll(one => $"{one.GetType().Name}: {one.Message}");
        var message = string.Join(
            " ---> ",
            texts.Where(
                (text, at) => at == 0 || !texts[at - 1].StartsWith(text, StringComparison.Ordinal)
            )
        );
        var frames = Enumerable
            .Reverse(causes)
            .SelectMany(cause => new StackTrace(cause, fNeedFileInfo: true).GetFrames())
            .Where(frame => ScriptLoader.IsOwn(frame.GetMethod()?.DeclaringType))
            .Take(FramesMax);
        var lines = new StackTrace(frames)
            .ToString()
            .Split('\n')
            .Where(line => line.StartsWith(' '));
        Fail(
            kind,
            prefix + message,
            string.Join('\n', lines),
            causes.OfType<HostException>().FirstOrDefault()?.Code ?? ""
        );
    }

    public static void Fail(FailureKind kind, string message, string stack = "", string code = "")
    {
        ConsoleLog.FlushAll();
        Host.Send(
            MessageKind.Failed,
            (int)kind,
            message,
            Encoding.UTF8.GetBytes(code),
            Encoding.UTF8.GetBytes(stack)
        );
    }

    public void Start(ReadOnlySpan<byte> payload, InputTraits traits)
    {
        ScriptLoader.Initialize();
        object? input;
        string? mismatch;
        try
        {
            mismatch = function.ReadInput(payload, traits, out input);
        }
        catch (MisfitException misfit)
        {
            Fail(FailureKind.InputMisfit, misfit.Message);
            return;
        }

        mismatch ??= function.Validator?.Check(input);
        if (mismatch is not null)
        {
            Fail(FailureKind.BadPayload, mismatch);
            return;
        }

        _returned = function.Call(input);
        Continue();
    }

    /// <summary>Runs queued work until the call has ended or needs a reply of the host.</summary>
    public void Continue()
    {
        do
        {
            if (
                _result is null
                && (!function.IsAsync || _returned is not Task { IsCompleted: false })
            )
            {
                _result = function.WriteResult(_returned);
            }
        } while (Scheduler.RunNext());

        // The host warns of an alarm that is still set when the call ends.
        var isWaiting = _result is null || Scheduler.HasWork;
        Scheduler.SetAlarm(isWaiting || Host.PendingCount > 0 || Scheduler.HasDelayedWork);
        if (isWaiting)
        {
            return;
        }

        if (Host.PendingCount == 0 && Scheduler.FindUnobserved() is { } failure)
        {
            Fail(failure, "A task that was not awaited has failed: ");
            return;
        }

        ConsoleLog.FlushAll();
        if (!HasReturned)
        {
            HasReturned = true;
            Host.Send(MessageKind.Returned, 0, "", _result);
        }
    }
}
