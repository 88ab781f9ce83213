@echo off
call "%~dp0barnabas.bat" kafka-protobuf-console-producer %*
exit /b %ERRORLEVEL%
