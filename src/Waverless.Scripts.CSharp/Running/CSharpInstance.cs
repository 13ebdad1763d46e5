using Microsoft.Extensions.Logging;
using Waverless.Invocations;
using Waverless.Scripts.CSharp.Engine;
using Waverless.Scripts.Engine;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;
using Waverless.Wasm.Instances;

namespace Waverless.Scripts.CSharp.Running;

/// <summary>One call of a C# script. All messages of the sandbox are untrusted.</summary>
internal sealed class CSharpInstance(PreparedCSharp script, ScriptCall call) : IScriptInstance
{
    private Sandbox? _sandbox;
    private MonoRuntime _mono = null!;
    private ScriptStep _step;

    public TimeSpan ProcessorTime => _sandbox?.ProcessorTime ?? default;

    private InputTraits Traits =>
        (call.IsBinary ? InputTraits.IsBinary : InputTraits.None)
        | (call.IsRequest ? InputTraits.IsRequest : InputTraits.None);

    public async ValueTask<ScriptStep> StartAsync()
    {
        _sandbox = await script.Image.OpenAsync(SandboxSettings.Of(call));
        _sandbox.Output = Write;
        _mono = new(_sandbox) { Receiver = Receive };
        return await _sandbox.RunAsync(script.Pace, this, static self => self.Start());
    }

    public ValueTask<ScriptStep> ResumeAsync(int id, ScriptReply reply) =>
        _sandbox!.RunAsync(
            script.Pace,
            (Self: this, id, reply),
            static state => state.Self.Resume(state.id, state.reply)
        );

    public void Dispose() => _sandbox?.Dispose();

    private ScriptStep Start() =>
        Run(Command.Start, new(call.Export, (int)Traits, Body: _mono.Copy(call.Input.Span)));

    private ScriptStep Resume(int id, ScriptReply reply) =>
        Run(Command.Resume, ToMessage(id, reply));

    private ScriptStep Run(Command command, in Message message)
    {
        try
        {
            _mono.Invoke(script.Entry, command, message);
        }
        catch (GuestFaultException) when (_step.Failure is not null)
        {
            // The exception has only served to stop the script.
        }

        return _step;
    }

    private Message ToMessage(int id, ScriptReply reply) =>
        new(
            id,
            reply.IsError ? 1 : 0,
            Json: _mono.Copy(reply.Json.Span),
            Body: _mono.Copy(reply.Body.Span)
        );

    private void Write(Sandbox sandbox, int descriptor, ReadOnlySpan<byte> bytes)
    {
        if (bytes.TrimEnd((byte)'\n') is { IsEmpty: false } line)
        {
            call.Host.Log(descriptor == 1 ? LogLevel.Information : LogLevel.Warning, line);
        }
    }

    private Message Receive(MessageKind kind, Message message)
    {
        var text = _mono.Read(message.Text);
        var json = _mono.Read(message.Json);
        var body = _mono.Read(message.Body);
        switch (kind)
        {
            case MessageKind.Begin:
                call.Host.Begin(message.Number, text, json, body);
                return default;
            case MessageKind.Ask:
                return ToMessage(0, call.Host.Ask(text, json, body));
            case MessageKind.Log:
                call.Host.Log((LogLevel)Math.Clamp(message.Number, 0, (int)LogLevel.Error), text);
                return default;
            case MessageKind.Returned when json.Length > call.OutputBytesMax:
                throw new GuestFaultException(
                    InvocationStatus.TooLarge,
                    $"The result has {json.Length} bytes; expected at most {call.OutputBytesMax} "
                        + "(Waverless:Scripts:ResultBytesMax)."
                );
            case MessageKind.Returned when _step.State == ScriptState.Waiting:
                _step = ScriptStep.Returned(json.ToArray());
                return default;
            case MessageKind.Failed:
                _step = ToFailure(message);
                throw new GuestFaultException(_step.Failure!.Status, _step.Failure.Message);
            default:
                throw SandboxImports.Abort(_sandbox!, "sent an unexpected message");
        }
    }

    private ScriptStep ToFailure(Message message) =>
        ScriptStep.Failed(
            (FailureKind)message.Number switch
            {
                FailureKind.BadPayload or FailureKind.InputMisfit => InvocationStatus.BadPayload,
                FailureKind.OutOfMemory => InvocationStatus.OutOfMemory,
                FailureKind.StackExhausted => InvocationStatus.StackExhausted,
                _ => InvocationStatus.Failed,
            },
            _mono.ReadText(message.Text),
            message.Body.Length > 0 ? _mono.ReadText(message.Body) : null,
            message.Json.Length > 0 ? _mono.ReadText(message.Json) : null,
            isMisfit: (FailureKind)message.Number
                is FailureKind.InputMisfit
                    or FailureKind.ValueMisfit
        );
}
