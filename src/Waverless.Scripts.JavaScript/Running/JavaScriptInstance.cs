using Waverless.Scripts.JavaScript.Engine;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.JavaScript.Running;

/// <summary>One call of a JavaScript function in its fresh sandbox.</summary>
internal sealed class JavaScriptInstance(PreparedJavaScript script, ScriptCall call)
    : IScriptInstance
{
    private Sandbox? _sandbox;

    public TimeSpan ProcessorTime => _sandbox?.ProcessorTime ?? default;

    public async ValueTask<ScriptStep> StartAsync()
    {
        _sandbox = await script.Image.OpenAsync(SandboxSettings.Of(call));
        return await _sandbox.RunAsync(script.Pace, this, static self => self.Start());
    }

    public ValueTask<ScriptStep> ResumeAsync(int id, ScriptReply reply) =>
        _sandbox!.RunAsync(
            script.Pace,
            (Realm: (Realm)_sandbox.State!, Id: id, Reply: reply),
            static step =>
            {
                step.Realm.Resume(step.Id, step.Reply);
                return step.Realm.RunJobs();
            }
        );

    public void Dispose() => _sandbox?.Dispose();

    private ScriptStep Start()
    {
        var js = script.Engine.Attach(_sandbox!);
        var realm = new Realm(js, script.Files, call.Host) { OutputBytesMax = call.OutputBytesMax };
        var input =
            call.IsBinary ? js.NewBytes(call.Input.Span)
            : call.Input.IsEmpty ? JsValue.Undefined
            : js.Parse(call.Input.Span);
        if (input.IsException)
        {
            realm.Call(PreludeExport.RejectInput, js.TakeException());
            return realm.Step;
        }

        if (script.Unevaluated is { } module)
        {
            realm.Evaluate(module);
        }

        realm.Call(PreludeExport.Start, JsValue.Of(call.Export), input);
        return realm.RunJobs();
    }
}
