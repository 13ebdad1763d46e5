using Waverless.Scripts.Engine;

namespace Waverless.Scripts;

/// <summary>The functions that the host has granted. Each also has a generated extension method.</summary>
public sealed class ScriptGrants
{
    internal ScriptGrants() { }

    /// <summary>The names of the app's grants.</summary>
    public IReadOnlyList<string> Names =>
        field ??= [
            .. new Operation("grants").Ask().EnumerateArray().Select(name => name.GetString()!),
        ];

    /// <summary>Calls a grant by name and waits for its end.</summary>
    public Task CallAsync(string name, params object?[] arguments) => SendAsync(name, arguments);

    /// <summary>Calls a grant by name and returns its result.</summary>
    public async Task<T> CallAsync<T>(string name, params object?[] arguments) =>
        (await SendAsync(name, arguments)).Read<T>();

    private static Task<HostReply> SendAsync(string name, object?[]? arguments)
    {
        // C# passes a single null or string[] as the parameter array itself.
        arguments = arguments?.GetType() == typeof(object[]) ? arguments : [arguments];
        return new Operation("grant").With("name", name).SendAsync(ScriptJson.Write(arguments));
    }
}
