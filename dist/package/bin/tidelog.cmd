@echo off
rem The launcher for Windows. It takes the Java of JAVA_HOME, or else that on the PATH.
setlocal
set "java=java"
if defined JAVA_HOME set "java=%JAVA_HOME%\bin\java.exe"
set "heap="
if defined TIDELOG_HEAP set "heap=-Xmx%TIDELOG_HEAP%"
"%java%" -XX:+IgnoreUnrecognizedVMOptions -XX:+ExitOnOutOfMemoryError -Dfile.encoding=UTF-8 --enable-native-access=ALL-UNNAMED --sun-misc-unsafe-memory-access=allow %heap% %TIDELOG_JAVA_OPTS% -cp "%~dp0..\app\tidelog.jar;%~dp0..\libs\*;%CLASSPATH%" io.tidelog.cli.Tidelog %*
exit /b %errorlevel%
