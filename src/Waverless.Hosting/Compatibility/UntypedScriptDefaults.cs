using Waverless.Apps;

namespace Waverless.Hosting;

/// <summary>Before 1.2, a script is typed only if its own files say so.</summary>
internal sealed class UntypedScriptDefaults : IScriptTyping
{
    public AppPackage Pin(AppPackage package) => package;

    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Pin(
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files
    ) => files;

    public void ToSource(Dictionary<string, ReadOnlyMemory<byte>> files) { }
}
