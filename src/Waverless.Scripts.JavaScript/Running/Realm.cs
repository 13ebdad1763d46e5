using Waverless.Invocations;
using Waverless.Scripts.JavaScript.Engine;
using Waverless.Scripts.JavaScript.Modules;
using Waverless.Scripts.Languages;

namespace Waverless.Scripts.JavaScript.Running;

/// <summary>The JavaScript that runs in one sandbox: its jobs, its rejections and its outcome.</summary>
internal sealed class Realm
{
    private bool _hasRejections;

    public Realm(QuickJs js, ModuleFiles files, IScriptHost host)
    {
        (Js, Files, Host) = (js, files, host);
        js.Sandbox.State = this;
        RandomSeeds.Fill(js.RandomState);
    }

    public QuickJs Js { get; }

    public ModuleFiles Files { get; }

    public IScriptHost Host { get; }

    public int OutputBytesMax { get; init; }

    /// <summary>Receives the paths of the modules that are loaded. Null if they are not needed.</summary>
    public List<string>? Loaded { get; set; }

    /// <summary>The reason why the last import was refused.</summary>
    public ScriptRejectedException? RefusedImport { get; set; }

    /// <summary>Whether the script has read the clock or random bytes.</summary>
    public bool HasReadEnvironment { get; set; }

    /// <summary>Whether the script has begun an operation.</summary>
    public bool HasBegun { get; set; }

    public ScriptStep Step { get; private set; }

    /// <summary>Records the result or a failure. The first failure is final.</summary>
    public void End(ScriptStep step) => Step = Step.State == ScriptState.Failed ? Step : step;

    /// <summary>Starts the top-level code of a compiled module.</summary>
    public void Evaluate(JsValue module)
    {
        var promise = Js.Invoke(Js.Exports.EvalFunction, module.Bits);
        if (Check(promise))
        {
            Call(
                PreludeExport.WatchEvaluation,
                promise,
                Js.Invoke(Js.Exports.GetNamespace, module.Low)
            );
        }
    }

    /// <summary>Calls a function of the prelude that has no result. An exception fails the call.</summary>
    public void Call(PreludeExport function, params ReadOnlySpan<JsValue> arguments) =>
        Check(Js.Call(function, arguments));

    /// <summary>Fails the call and returns false if the engine has thrown an exception.</summary>
    public bool Check(JsValue result)
    {
        if (result.IsException)
        {
            Js.Call(PreludeExport.ReportError, Js.TakeException());
            End(
                ScriptStep.Failed(
                    InvocationStatus.Failed,
                    "The script threw a value that cannot be read."
                )
            );
        }

        return !result.IsException;
    }

    public void Resume(int id, ScriptReply reply) =>
        Call(PreludeExport.Resume, JsValue.Of(id), Convert(reply));

    public JsValue Convert(ScriptReply reply) =>
        Js.NewArray(
            JsValue.Of(reply.IsError),
            reply.Json.IsEmpty ? JsValue.Undefined : Js.Parse(reply.Json.Span),
            Js.NewBytes(reply.Body.Span)
        );

    /// <summary>Runs promise jobs until none is left or the call has failed.</summary>
    public ScriptStep RunJobs()
    {
        while (
            Step.State != ScriptState.Failed
            && Js.Sandbox.Call(Js.Exports.RunJob) is not 0 and var outcome
        )
        {
            Js.ThrowIfOutOfMemory();
            Check(outcome < 0 ? JsValue.Exception : JsValue.Undefined);
        }

        if (_hasRejections && Step.State != ScriptState.Failed)
        {
            Call(PreludeExport.CheckRejections, JsValue.Of(Step.State == ScriptState.Returned));
        }

        if (HasBegun && Step.State == ScriptState.Returned)
        {
            Call(PreludeExport.ClearBackgroundTimers);
        }

        return Step;
    }

    /// <summary>Keeps the reason of a rejection until the promise gets a handler. Owns the values.</summary>
    /// <remarks>Runs no JavaScript, because the stack can be full.</remarks>
    public void TrackRejection(JsValue promise, JsValue reason, bool isHandled)
    {
        var rejections = Js[PreludeExport.Rejections].Bits;
        var index = promise.Low >>> 2;
        if (isHandled)
        {
            // The atom of an index is the index with the highest bit set.
            Js.Invoke(Js.Exports.DeleteProperty, rejections, index | int.MinValue, 0);
            Js.Release(reason);
            Js.Release(promise);
        }
        else
        {
            // The entry keeps the promise, so that no other promise gets its address.
            var entry = Js.NewArray(reason, promise);
            if (Check(entry))
            {
                Js.Invoke(Js.Exports.SetElement, rejections, index, entry.Bits);
                _hasRejections = true;
            }
        }
    }
}
