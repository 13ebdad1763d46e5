var builder = WebApplication.CreateBuilder(args);
#if (postgres)
builder.Services.AddWaverless(waverless => waverless.UsePostgres());
#else
// In production, set Waverless__DataFolder to a path outside the application's folder.
builder.Services.AddWaverless();
#endif
var app = builder.Build();
app.MapWaverless();
app.Run();
