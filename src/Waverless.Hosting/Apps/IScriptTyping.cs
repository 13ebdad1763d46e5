using System.Text;
using Waverless.Apps;
using Waverless.Apps.Packaging;

namespace Waverless.Hosting;

/// <summary>Decides which rules for values newly deployed JavaScript gets.</summary>
internal interface IScriptTyping
{
    /// <summary>Returns a package that records the rules.</summary>
    AppPackage Pin(AppPackage package);

    /// <summary>Returns files that record the rules.</summary>
    IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Pin(
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files
    );

    /// <summary>Changes stored files to those whose deployment gives the same rules.</summary>
    void ToSource(Dictionary<string, ReadOnlyMemory<byte>> files);
}

/// <summary>New scripts get and return values by their .NET types.</summary>
internal sealed class TypedScriptDefaults : IScriptTyping
{
    public AppPackage Pin(AppPackage package) => ScriptDefaults.Pin(package);

    public IReadOnlyDictionary<string, ReadOnlyMemory<byte>> Pin(
        IReadOnlyDictionary<string, ReadOnlyMemory<byte>> files
    ) => ScriptDefaults.Pin(files);

    public void ToSource(Dictionary<string, ReadOnlyMemory<byte>> files)
    {
        if (ScriptDefaults.IsTyped(files))
        {
            files.Remove(ScriptDefaults.File);
        }
        else if (ScriptDefaults.IsJavaScript(files))
        {
            // An edit of the source must not change the types of its values.
            files.TryAdd(ScriptDefaults.File, Encoding.UTF8.GetBytes(ScriptDefaults.Untyped));
        }
    }
}
