namespace Scorecard.Rows;

/// <summary>The folders of the measured guests.</summary>
internal static class GuestApps
{
    public static string Module => Folder("rust_module");

    public static string Component => Folder("http_component");

    /// <summary>Has the app name of <see cref="Component"/>, so that both get the same requests.</summary>
    public static string AsyncComponent => Folder("async/http_component");

    public static string Folder(string app) => Path.Combine(AppContext.BaseDirectory, "Apps", app);
}
