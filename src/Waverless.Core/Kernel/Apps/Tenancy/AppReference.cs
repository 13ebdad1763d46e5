namespace Waverless.Apps;

/// <summary>A setting of the host that names an app, which can be deployed later.</summary>
/// <param name="Method">Method that has declared the setting.</param>
/// <param name="App">Name of the app.</param>
internal sealed record AppReference(string Method, string App);
