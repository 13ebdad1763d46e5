using Waverless.Scripts.CSharp.Compiling;
using Waverless.Scripts.Languages;
using Waverless.Scripts.Sandboxes;

namespace Waverless.Scripts.CSharp.Running;

/// <summary>A C# script's image and functions.</summary>
internal sealed class PreparedCSharp(CompiledScript script, SandboxImage image, int entry)
    : IPreparedScript
{
    public IReadOnlyList<string> Exports { get; } =
    [.. script.Functions.Select(function => function.Name)];

    public IReadOnlyList<ScriptDiagnostic> Warnings { get; } = script.Warnings;

    public long Bytes => image.Bytes;

    public SandboxImage Image => image;

    public int Entry => entry;

    public StepPace Pace { get; } = new();

    public IScriptInstance CreateInstance(in ScriptCall call) => new CSharpInstance(this, call);

    // The image is managed memory.
    public void Dispose() { }
}
